namespace ConsulPets.Cluster.Tests;

/// <summary>The part for Helm of the runbook for node upgrades.</summary>
public sealed class HelmProbeScenario
{
    private const string Update = "Update-ConsulPetSet consul-server -StartGuard -ReadyWhenVoting @kube";

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Probe_and_guard_join_a_paused_rollout_and_survive_an_upgrade(ClusterKind cluster) =>
        Parallel.ForEach(Helm.Programs, program => AddProbe(cluster, program, isSecured: program == Helm.Programs[0]));

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Secret_and_recovery_token_of_the_user_are_left_alone(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "owntoken");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: true).Install(shell);
        ns.Api.Create("apiVersion: v1\nkind: Secret\nmetadata: { name: consul-server-recovery-token }");
        Assert.Equal("SecretNotManaged", shell.Run(Update).ErrorId);

        // The probe reads only JSON.
        ns.Api.Create(
            "apiVersion: v1\nkind: Secret\nmetadata: { name: recovery }\n"
                + $"stringData: {{ recovery.hcl: 'acl {{ tokens {{ agent_master = \"{Guid.NewGuid()}\" }} }}' }}"
        );
        Upgrade(ns, Helm.Programs[0], "server.extraVolumes[0].name=recovery");

        ShellResult result = shell.Ok($"{Update} -WhatIf");

        Assert.Contains(result.Warnings, static text => text.StartsWith("ACLs prevent", StringComparison.Ordinal));
        Assert.DoesNotContain("recovery-token", shell.Show($"{Update} -WhatIf"), StringComparison.Ordinal);
    }

    private static void AddProbe(ClusterKind cluster, string program, bool isSecured)
    {
        using var ns = new TestNamespace(cluster, "probe");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured, program).Install(shell);
        var data = new UserData(ns, HelmRelease.Set);
        string[] before = Problems();
        Assert.Contains("Before each drain", Budget(), StringComparison.Ordinal);
        Upgrade(ns, program, "server.logLevel=warn");
        string block = NodeUpgradeScenario.Open(ns, shell)["chart probe"];

        using (var pods = new PodWatch(ns, HelmRelease.Servers))
        using (var voters = new RaftWatch(ns))
        {
            shell.Ok(block);
            Assert.Equal(2, voters.End().Keys.Min());
            pods.AssertReplaced(times: 1);
        }

        Assert.Equal(isSecured, ns.Api.Names("secrets").Contains("consul-server-recovery-token"));
        Assert.Contains(ns.Api.List("events"), static found =>
            found.GetRawText().Contains("the server does not vote", StringComparison.Ordinal)
        );
        Assert.Contains("Nothing to do", shell.Show(Update), StringComparison.Ordinal);

        Upgrade(ns, program, "server.logLevel=debug");
        Assert.Equal("PetSetIsUpdating", shell.Run(Update).ErrorId);
        shell.Ok("Update-ConsulPetSet consul-server @kube");
        Assert.All(ns.Api.List("pods"), static pod =>
            Assert.True(pod.At("spec.containers")[0].TryGetProperty("startupProbe", out _))
        );
        Assert.Contains("A drain is safe: ", Budget(), StringComparison.Ordinal);
        Wait.Until(() => !Problems().Except(before).Any(), () => shell.Show("Test-ConsulPetSet consul-server @kube"));
        data.AssertOnEveryServer(HelmRelease.Set);

        string Budget() =>
            shell.One("Test-ConsulPetSet consul-server @kube | Where-Object Name -eq Budget").Text("Detail");

        string[] Problems() =>
            [
                .. shell
                    .Ok("Test-ConsulPetSet consul-server @kube | Where-Object Result -notin Passed, Skipped")
                    .Output.Select(static check => check.Text("Name")),
            ];
    }

    private static void Upgrade(TestNamespace ns, string program, string values) =>
        new Helm(ns, program).Run(
            $"upgrade consul {HelmRelease.Chart} --reuse-values --set server.updatePartition=99,{values}"
        );
}
