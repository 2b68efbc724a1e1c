namespace ConsulPets.Cluster.Tests;

public sealed class UnknownSettingScenario
{
    [Scenario(ClusterKind.Sandbox)]
    public void Setting_that_the_image_does_not_know_creates_and_changes_nothing(ClusterKind cluster)
    {
        const string Settings = "-ServerConfig @{ limits = @{ quantum_rate = 1 } }";
        using var ns = new TestNamespace(cluster, "no-setting");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        shell.Set("image", ns.Cluster.ConsulImage);

        foreach (string command in (string[])["New-ConsulPetSet other -Image $image", "Update-ConsulPetSet consul"])
        {
            ShellResult result = shell.Run($"{command} {Settings} @kube");

            Assert.Equal("ServerConfigInvalid", result.ErrorId);
            Assert.Contains("unknown setting 'limits.quantum_rate'", $"{result.Errors[0]}", StringComparison.Ordinal);
        }

        Assert.Single(shell.Ok("Get-ConsulPetSet @kube").Output);
        Assert.Single(shell.Ok("Get-ConsulRevision consul @kube").Output);
    }
}
