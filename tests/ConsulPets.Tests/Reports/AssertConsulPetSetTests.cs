using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Reports;

public sealed class AssertConsulPetSetTests : FolderTest
{
    [Theory]
    [InlineData("GitHub", "::error title=Consul check Quorum::", "::warning title=Consul check Budget::")]
    [InlineData("Azure", "##vso[task.logissue type=error;]", "##vso[task.logissue type=warning;]")]
    [InlineData("Other", "", "")]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Failed_check_is_reported_and_stops_the_step(string system, string error, string warning)
    {
        Set.Consul.Fail(2);
        Set.SetReady("consul-2", false);
        JobStep step = await JobStep.RunAsync(
            system,
            Folder,
            "Assert-ConsulPetSet consul -ReportPath out/a.html, out/a.md, out/a.xml; 'deployed'",
            ("KUBECONFIG", Server.KubeConfig)
        );

        Assert.Equal(1, step.ExitCode);
        Assert.Matches($"(?m)^{Regex.Escape(error)}Failed: Quorum of default/consul: 2 of 3 voters", step.Output);
        Assert.Matches($"(?m)^{Regex.Escape(warning)}Warning: Budget of default/consul: .* Run: ", step.Output);
        Assert.DoesNotMatch("deployed", step.Output);
        Assert.Matches("did not pass: default/consul", step.Errors);
        Assert.Equal(system == "Other" ? string.Empty : Read("out/a.md").Trim(), step.Summary.Trim());
        Assert.All(["out/a.html", "out/a.md", "out/a.xml"], file => Assert.Matches("consul-2", Read(file)));
        Assert.Empty(Server.Writes);
    }

    [Theory]
    [InlineData("Assert-ConsulPetSet none-such @kube", "PetSetNotFound")]
    [InlineData("Assert-ConsulPetSet none-* @kube", "PetSetNotFound")]
    [InlineData("Assert-ConsulPetSet -Namespace empty @kube", "NotFound")]
    [InlineData("@() | Assert-ConsulPetSet @kube", "PetSetNotFound")]
    [InlineData("'none-such', 'consul' | Assert-ConsulPetSet @kube -ErrorAction Ignore", "PetSetNotFound")]
    [InlineData("Assert-ConsulPetSet consul @kube -Context none-such", "ContextNotFound")]
    [InlineData("Assert-ConsulPetSet consul @kube -WarningAsError", "Budget")]
    public void Assertion_and_its_report_fail_together(string command, string check)
    {
        Assert.Equal("PetSetCheckFailed", Shell.Run($"{command} -ReportPath '{Folder}/a.xml'").ErrorId);
        Assert.Matches($@"{check} of .*\s+<failure", Read("a.xml"));
    }

    [Theory]
    [InlineData("Get-ConsulPetSet consul, none-such @kube", false)]
    [InlineData("'none-such', 'consul' | Test-ConsulPetSet @kube", false)]
    [InlineData("Get-ConsulPetSet consul, none-such @kube | Test-ConsulPetSet @kube", false)]
    [InlineData("Get-ConsulPetSet consul, none-such @kube -ErrorAction SilentlyContinue", true)]
    [InlineData("Get-ConsulPetSet consul, none-such @kube -ErrorAction Ignore", true)]
    [InlineData("Get-ConsulPetSet consul, none-such @kube 2>$null", true)]
    [InlineData("Get-ConsulPetSet consul, none-such @kube | Where-Object Name -eq consul", true)]
    public void Error_for_a_part_of_the_input_closes_a_gate_unless_the_script_can_expect_it(string input, bool passes)
    {
        ShellResult assertion = Shell.Run(
            $"try {{ {input} | Assert-ConsulPetSet @kube; 'deployed' }} catch {{ $_.FullyQualifiedErrorId }}"
        );
        ShellResult test = Shell.Run($"{input} | Test-ConsulPetSet @kube -Quiet");

        Assert.Equal(passes ? "deployed" : "PetSetCheckFailed", Assert.Single(assertion.Output).BaseObject);
        Assert.Equal(passes, Assert.Single(test.Output).BaseObject);
    }

    [Fact]
    public void Warnings_pass_but_an_unwritable_report_fails()
    {
        Assert.Empty(Shell.Ok("Assert-ConsulPetSet consul @kube").Output);
        Directory.CreateDirectory($"{Folder}/a.md");
        Assert.Equal(
            "ReportUnwritable",
            Shell.Run($"Assert-ConsulPetSet @kube -ReportPath '{Folder}/a.md', '{Folder}/b.md'").ErrorId
        );
        Assert.Matches("default/consul: Healthy", Read("b.md"));
    }

    [Theory]
    [InlineData("-Namespace $env:UNSET", "is empty")]
    [InlineData("-ReportPath none:/a.xml", "drive")]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Wrong_argument_stops_the_script(string argument, string error)
    {
        JobStep step = await JobStep.RunAsync(
            "Other",
            Folder,
            $"Assert-ConsulPetSet consul {argument}\n'deployed'",
            ("KUBECONFIG", Server.KubeConfig)
        );
        Assert.Equal(1, step.ExitCode);
        Assert.DoesNotMatch("deployed", step.Output);
        Assert.Matches(error, step.Errors);
    }

    [Fact]
    public void Missing_sets_are_named_with_their_namespaces() =>
        Assert.Matches(
            "a/consul.*b/consul",
            Shell.Run("'a/consul', 'b/consul' | Assert-ConsulPetSet @kube").Errors[0].ToString()
        );
}
