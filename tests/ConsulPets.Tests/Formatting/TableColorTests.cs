using System.Diagnostics;
using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Formatting;

/// <summary>Colors need PowerShell's console host, so these tests start it.</summary>
[Trait(Tier.Trait, Tier.CI)]
public sealed class TableColorTests
{
    [Fact]
    public async Task Problems_are_red_unless_NO_COLOR_is_set()
    {
        const string Script = """
            Import-Module ./ConsulPets.psd1
            $PSStyle.OutputRendering = 'Ansi'
            foreach ($value in '', '1') {
                $env:NO_COLOR = $value
                'Failed', 'Passed' | ForEach-Object { [pscustomobject]@{ PSTypeName = 'ConsulPets.ConsulPetSetCheck'; Result = $_ } } | Out-String -Width 80
                [pscustomobject]@{ PSTypeName = 'ConsulPets.ConsulPetSet'; Status = 'NoLeader' } | Out-String -Width 80
                [pscustomobject]@{ PSTypeName = 'ConsulPets.ConsulPet'; Ready = $false } | Out-String -Width 80
            }
            """;
        var start = new ProcessStartInfo("dotnet", [await JobStep.PowerShell, "-NoProfile", "-Command", Script])
        {
            WorkingDirectory = Repository.Root,
            RedirectStandardOutput = true,
            Environment = { ["TERM"] = "xterm" },
        };
        using Process process = Process.Start(start)!;
        string screen = await process.StandardOutput.ReadToEndAsync();
        Assert.Equal(
            ["Failed", "NoLeader", "False"],
            Regex.Matches(screen, @"(?<=\e\[31;1m)\w+").Select(static match => match.Value)
        );
        Assert.Equal(2, Regex.Count(screen, "NoLeader"));
    }
}
