namespace ConsulPets.Cluster.Tests;

/// <summary>The part for Helm of the runbook for node upgrades.</summary>
public sealed class HelmProbeScenario
{
    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Patch_for_the_probe_survives_an_upgrade(ClusterKind cluster) =>
        Parallel.ForEach(Helm.Programs, program => Patch(cluster, program, isSecured: program == Helm.Programs[0]));

    private static void Patch(ClusterKind cluster, string program, bool isSecured)
    {
        using var ns = new TestNamespace(cluster, "probe");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured, program).Install(shell);
        var data = new UserData(ns, HelmRelease.Set);
        if (isSecured)
        {
            // The name of agent_recovery before Consul 1.11, which later versions accept too.
            string tokens = $"{{ \"acl\": {{ \"tokens\": {{ \"agent_master\": \"{Guid.NewGuid()}\" }} }} }}";
            ns.Api.Create(
                "apiVersion: v1\nkind: Secret\nmetadata: { name: recovery }\n"
                    + $"stringData: {{ recovery.json: '{tokens}' }}"
            );
            Upgrade("server.updatePartition=99,server.extraVolumes[0].name=recovery");
        }

        string block = NodeUpgradeScenario.Open(ns, shell)["chart probe"];
        string[] before = Problems();
        Assert.Contains("Before each drain", Budget(), StringComparison.Ordinal);

        // This session has neither Set-Content nor programs.
        string file = Path.Combine(ns.Folder, "probe.yaml");
        using var voters = new RaftWatch(ns);
        shell.Ok(
            $"function Set-Content {{ [IO.File]::WriteAllLines('{file}', [string[]]@($input)) }}; "
                + $"function kubectl {{ $run.Invoke($args -join ' ') }}\n{block}",
            (
                "run",
                (Func<string, string>)(
                    command => new Kubectl(ns).Run(command.Replace("probe.yaml", file, StringComparison.Ordinal))
                )
            )
        );
        shell.Ok("Update-ConsulPetSet consul-server");
        Assert.Equal(2, voters.End().Keys.Min());

        Upgrade("server.updatePartition=99,server.logLevel=debug");
        shell.Ok("Update-ConsulPetSet consul-server");
        Assert.All(ns.Api.List("pods"), static pod =>
            Assert.True(pod.At("spec.containers")[0].TryGetProperty("startupProbe", out _))
        );
        Assert.Contains(ns.Api.List("events"), static found =>
            found.GetRawText().Contains("the server does not vote", StringComparison.Ordinal)
        );
        Assert.Contains("A drain is safe: ", Budget(), StringComparison.Ordinal);
        Wait.Until(() => !Problems().Except(before).Any(), () => shell.Show("Test-ConsulPetSet consul-server"));
        data.AssertOnEveryServer(HelmRelease.Set);

        void Upgrade(string values) =>
            new Helm(ns, program).Run($"upgrade consul {HelmRelease.Chart} --reuse-values --set {values}");

        string Budget() => shell.One("Test-ConsulPetSet consul-server | Where-Object Name -eq Budget").Text("Detail");

        string[] Problems() =>
            [
                .. shell
                    .Ok("Test-ConsulPetSet consul-server | Where-Object Result -notin Passed, Skipped")
                    .Output.Select(static check => check.Text("Name")),
            ];
    }
}
