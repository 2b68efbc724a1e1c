using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>The module's commands create sets from the unchanged manifests of the 2016 article.</summary>
public sealed class OldManifestScenario
{
    [Scenario(ClusterKind.Real)]
    public void PetSet_manifest_creates_a_set_whose_lost_server_returns(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "petset");
        using Shell shell = ns.OperatorShell();

        // -Manifest and -Secure exclude each other.
        SetMode.UseModuleDefault(shell);
        string command = $"New-ConsulPetSet -Manifest {Manifest("petset")} @kube -Image $image";
        shell.Ok($"{command} -WhatIf");
        Assert.Empty(ns.Api.Names("statefulsets", "services"));
        ShellResult created = shell.Ok($"{command} -Wait -TimeoutSeconds 300 -Verbose");
        Assert.Equal(
            ("Healthy", "3"),
            (created.Output.Single().Text("Status"), created.Output.Single().Text("HealthyVoters"))
        );
        Assert.Contains(created.Verbose, static message => message.Contains("spec.selector", StringComparison.Ordinal));
        Assert.Contains(created.Warnings, static warning =>
            warning.Contains("data", StringComparison.OrdinalIgnoreCase)
        );

        // The same command again changes nothing.
        Dictionary<string, string> uids = ns.Api.PodUids();
        Assert.Equal("Healthy", shell.One(command).Text("Status"));
        Assert.Equal(uids, ns.Api.PodUids());

        Dictionary<string, PSObject> before = shell.Servers();
        string lost = shell.LastFollower();
        ns.Api.Delete("pods", lost);
        Wait.Until(
            () => ns.Api.PodUids().GetValueOrDefault(lost, uids[lost]) != uids[lost],
            "the server does not return"
        );
        shell.WaitUntilStable();
        Dictionary<string, PSObject> after = shell.Servers();
        Assert.Equal(before.Keys.Order(), after.Keys.Order());
        Assert.NotEqual(before[lost].Text("PodIP"), after[lost].Text("PodIP"));
        Assert.Equal(3, shell.Ok("Get-ConsulMember -PetSet consul @kube -Status Alive").Output.Count);
        Assert.DoesNotContain(shell.Ok("Find-StalePet consul @kube -IntervalSeconds 2").Output, static stale =>
            stale.Text("Kind") == "Member"
        );

        // Labels mark everything that was created with the set, and is deleted with it.
        shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
        Assert.Empty(ns.Api.Names("pods", "services", "statefulsets", "poddisruptionbudgets"));
    }

    [Scenario(ClusterKind.Real)]
    public void DaemonSet_manifest_creates_a_set_whose_lost_server_leaves_a_stale_member(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "daemonset");
        using Shell shell = ns.OperatorShell();
        SetMode.UseModuleDefault(shell);
        PSObject set = shell.One(
            $"ConvertFrom-PetSetManifest {Manifest("daemonset")} | New-ConsulPetSet -Name cattle @kube -Image "
                + "$image -Wait -TimeoutSeconds 300"
        );
        Assert.Equal(("cattle", "DaemonSet", "Healthy"), (set.Text("Name"), set.Text("Kind"), set.Text("Status")));
        string lost = shell.Servers("cattle").Keys.First(server => server != set.Text("Leader"));

        ns.Api.KillPods(lost);
        shell.Ok("Wait-ConsulPetSet cattle @kube -For Stable -TimeoutSeconds 300");
        Assert.Contains(
            ("Member", lost),
            shell
                .Ok("Find-StalePet cattle @kube -IntervalSeconds 2")
                .Output.Select(static stale => (stale.Text("Kind"), stale.Text("Name")))
        );

        ns.WaitForWanFailure(lost, shell.Servers("cattle").Keys);

        shell.Ok("Find-StalePet cattle @kube -IntervalSeconds 2 | Remove-StalePet");
        Assert.Equal(3, shell.Ok("Get-ConsulMember -PetSet cattle @kube").Output.Count);
        shell.None("Find-StalePet cattle @kube -IntervalSeconds 2");
    }

    private static string Manifest(string name) => $"'{Repository.PathOf("docs", "examples", $"consul-{name}.yml")}'";
}
