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
    [InlineData("Test-ConsulUpgrade nope -Image a @kube -Quiet", "False")]
    [InlineData("Test-ConsulSnapshot none-such.snap @kube -Quiet", "False")]
    [InlineData("Test-ConsulSnapshot nodrive:/a.snap @kube -Quiet", "False")]
    [InlineData("'a', 'b' | Test-ConsulUpgrade -Image a @kube -Quiet", "False False")]
    public void Input_that_cannot_be_tested_answers_false(string command, string answers) =>
        Assert.Equal(answers, string.Join(' ', Shell.Run(command).Output));

    [Theory]
    [InlineData("if (GATE) { $true } else { $false }")]
    [InlineData("-not -not (GATE)")]
    [InlineData("$true -and (GATE)")]
    [InlineData("[bool](GATE)")]
    [InlineData("(GATE) ? $true : $false")]
    [InlineData("while (GATE) { return $true }; $false")]
    public void Condition_gets_one_answer_for_several_damaged_snapshots(string form)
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
