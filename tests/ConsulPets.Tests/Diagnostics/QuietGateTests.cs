namespace ConsulPets.Tests.Diagnostics;

/// <summary>What a script does after an error has ended a command with -Quiet.</summary>
public sealed class QuietGateTests : FakeShellTest
{
    [Theory]
    [InlineData("Test-ConsulPetSet nope @kube")]
    [InlineData("Test-ConsulPetSet consul -KubeConfig none-such")]
    [InlineData("'a', 'b' | Test-ConsulPetSet -KubeConfig none-such")]
    [InlineData("Test-ConsulPetSet consul -KubeConfig ''")]
    [InlineData("Test-ConsulService web -KubeConfig ''")]
    [InlineData("Test-ConsulUpgrade consul -Image hashicorp/consul:1.22.7 -KubeConfig none-such")]
    public void Error_closes_the_gate(string command)
    {
        ShellResult result = Shell.Run($"if (-not ({command} -Quiet)) {{ return 'stopped' }}; 'deployed'");
        Assert.Equal("stopped", Assert.Single(result.Output).BaseObject);
        Assert.Single(result.Errors);
    }

    [Theory]
    [InlineData("1, 2 | ForEach-Object { Test-ConsulSnapshot none-such.snap @kube -Quiet }")]
    [InlineData("[IO.FileInfo]'none-1', [IO.FileInfo]'none-2' | Test-ConsulSnapshot @kube -Quiet")]
    [InlineData("'a', 'b' | Test-ConsulUpgrade -Image a @kube -Quiet")]
    public void Two_inputs_that_cannot_be_tested_are_not_true(string command) =>
        Assert.Equal(false, Assert.Single(Shell.Run($"$ok = {command}; [bool]$ok").Output).BaseObject);

    [Theory]
    [InlineData("if (GATE) { $true } else { $false }")]
    [InlineData("$ok = GATE; [bool]$ok")]
    public void Several_damaged_snapshots_get_one_answer(string form)
    {
        string file = $"[IO.FileInfo]'{Repository.Manifest}'";
        string gate = $"{file}, {file} | Test-ConsulSnapshot @kube -Quiet";
        ShellResult result = Shell.Run(form.Replace("GATE", gate, StringComparison.Ordinal));
        Assert.Equal(false, Assert.Single(result.Output).BaseObject);
    }

    [Theory]
    [InlineData("try { Test-Gate } catch { $_.FullyQualifiedErrorId }")]
    [InlineData("trap { $_.FullyQualifiedErrorId; continue }; Test-Gate")]
    public void Script_still_catches_the_error(string script)
    {
        ShellResult result = Shell.Run(
            $"function Test-Gate {{ Test-ConsulPetSet -KubeConfig none-such -Quiet }}; {script}"
        );
        Assert.Equal(
            "KubeConfigNotFound,ConsulPets.Commands.TestConsulPetSetCommand",
            Assert.Single(result.Output).BaseObject
        );
    }
}
