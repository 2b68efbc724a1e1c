using System.Text.Json;

namespace ConsulPets.Tests.Contract;

/// <summary>Statuses, results, and levels sort by severity, and otherwise behave like their text.</summary>
public sealed class SeverityTests : FakeShellTest
{
    private const string GetChecks =
        "'Failed', 'Passed', 'Skipped', 'Unknown', 'Warning' | "
        + "ForEach-Object { [ConsulPets.ConsulPetSetCheck] @{ Name = 'Pods'; Result = $_; Detail = 'x' } }";

    private const string GetLog = "Get-ConsulPetLog consul @kube -Pet consul-0";

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        string[] statuses = ["critical", "passing", "warning"];
        Server.On(
            "GET",
            ".*/v1/(catalog/nodes|internal/ui/nodes)",
            200,
            JsonSerializer.Serialize(statuses.Select(ToNode))
        );
        Server.On("GET", ".*/v1/health/connect/.*", 200, "[]");
        foreach (string status in statuses)
        {
            Server.On(
                "GET",
                $".*/v1/health/service/{status}",
                200,
                JsonSerializer.Serialize(new[] { ToEntry(status) })
            );
        }

        string[] levels = ["DEBUG", "ERROR", "INFO", "TRACE", "WARN"];
        IEnumerable<string> lines = levels.Select(static level =>
            $"2026-01-02T03:04:05.1Z 2026-01-02T03:04:05.100Z [{level}] agent: text\n"
        );
        Server.On("GET", ".*/log", 200, string.Concat(lines));
    }

    [Theory]
    [Trait(Tier.Trait, Tier.CI)]
    [InlineData("Get-ConsulService @kube", "Status", "Passing Warning Critical")]
    [InlineData("Get-ConsulService @kube -Instance", "Status", "Passing Warning Critical")]
    [InlineData(GetChecks, "Result", "Skipped Passed Warning Unknown Failed")]
    [InlineData(GetLog, "Level", "Trace Debug Info Warning Error")]
    public async Task Value_sorts_by_severity_and_equals_its_text(string command, string property, string order)
    {
        string script = $$"""
            $ErrorActionPreference = 'Stop'
            $items = {{command}}
            $item = $items | Where-Object {{property}} -eq warning
            $value = $item.{{property}}
            $file = New-TemporaryFile
            $item | Export-Clixml $file
            $stored = Import-Clixml $file
            Remove-Item $file
            $facts = [ordered] @{
                eq = $value -eq 'WARNING' -and 'warning' -eq $value -and -not ($value -eq 'other')
                ne = $value -ne 'other' -and 'other' -ne $value -and -not ($value -ne 'warning')
                in = $value -in 'other', 'warning' -and $value -notin 'other', ''
                contains = $items.{{property}} -contains 'warning' -and $items.{{property}} -notcontains 'other'
                whereIn = @($items | Where-Object {{property}} -in other, warning).Count -eq 1
                whereNe = @($items | Where-Object {{property}} -ne warning).Count -eq $items.Count - 1
                like = $value -like 'warn*' -and $value -match '^warn'
                switch = switch ($value) { 'other' { $false } 'warning' { $true } }
                truthy = @($items | Where-Object {{property}}).Count -eq $items.Count
                group = ($items | Group-Object {{property}}).Name -ccontains 'Warning'
                text = "$value" -ceq 'Warning' -and ('{0}' -f $value) -ceq 'Warning'
                view = ($item | Out-String) -cmatch 'Warning|WARN'
                json = ($item | ConvertTo-Json -Compress).Contains('"{{property}}":"Warning"')
                selected = ($item | Select-Object {{property}} | ConvertTo-Json) -cmatch ': "Warning"'
                csv = ($item | ConvertTo-Csv | ConvertFrom-Csv).{{property}} -ceq 'Warning'
                clixml = $stored.{{property}} -is [string] -and $stored.{{property}} -ceq 'Warning'
                parallel = ($item | ForEach-Object -Parallel { $_.{{property}} | ConvertTo-Json }) -ceq '"Warning"'
            }
            $facts.Keys | Where-Object { -not $facts[$_] }
            ($items | Sort-Object {{property}}).{{property}} -join ' '
            """;

        (string output, string errors) = await RealPowerShell.RunAsync(Server, script);

        Assert.Equal((order, string.Empty), (output.Trim(), errors));
    }

    [Fact]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Copies_from_jobs_and_files_can_be_filtered_and_piped_back()
    {
        string script = $$"""
            $ErrorActionPreference = 'Stop'
            $read = {
                Import-Module '{{Repository.Manifest}}'
                Get-ConsulService -KubeConfig '{{Server.KubeConfig}}'
                {{GetChecks}}
            }
            $services, $checks = (& $read).Where({ $_.Status }, 'Split')
            $copies = @(
                Start-Job $read | Receive-Job -Wait
                "$read" | ForEach-Object -Parallel { Invoke-Expression $_ }
                $services, $checks | ForEach-Object { $_ | ConvertTo-Json | ConvertFrom-Json }
                $services, $checks | ForEach-Object { $_ | ConvertTo-Csv | ConvertFrom-Csv }
            )
            foreach ($copy in $copies | Where-Object Status -eq Critical) {
                ($copy | Test-ConsulService 6> $null | Where-Object Name -eq Health).Service
            }
            foreach ($copy in $copies | Where-Object Result -eq Unknown) {
                try { $copy | Assert-ConsulPetSet *> $null } catch { "$($_.TargetObject.Result)" }
            }
            """;

        (string output, string errors) = await RealPowerShell.RunAsync(Server, script);

        Assert.True(errors.Length == 0, errors);
        Assert.Equal(
            [.. Enumerable.Repeat("critical", 4), .. Enumerable.Repeat("Unknown", 4)],
            output.Trim().Split(Environment.NewLine)
        );
    }

    private static object ToNode(string status) =>
        new
        {
            Node = status,
            Services = new[] { new { ID = status, Service = status } },
            Checks = new[] { new { CheckID = "serfHealth", Status = status } },
        };

    private static object ToEntry(string status) =>
        new
        {
            Node = new { Node = status },
            Service = new { ID = status, Service = status },
            Checks = new[] { new { CheckID = "serfHealth", Status = status } },
        };
}
