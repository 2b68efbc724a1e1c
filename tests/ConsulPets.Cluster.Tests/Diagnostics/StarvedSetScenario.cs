using System.Management.Automation;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>Situations from public bug reports in which the servers lack space or memory.</summary>
public sealed class FullVolumeScenario
{
    // hashicorp/consul#6110. A small volume in memory for the Raft folder gives the real error.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Full_volumes_are_the_cause_with_and_without_a_leader(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "full", null);
        set.Shell.Ok("New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi -NodeSelector @{ none = 'yet' }");
        set.Ns.Api.Patch(
            "statefulsets",
            "consul",
            """{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}"""
        );
        set.Ns.Api.Patch(
            "statefulsets",
            "consul",
            """
            {"spec":{"template":{"spec":{"nodeSelector":null,"volumes":[{"name":"small","emptyDir":{"medium":"Memory","sizeLimit":"200Mi"}}],
              "containers":[{"name":"consul","volumeMounts":[{"name":"small","mountPath":"/consul/data/raft"}]}]}}}}
            """
        );
        set.Shell.Ok("Update-ConsulPetSet consul @kube");
        set.Ns.Api.PutKey("consul-0", "of-consul");

        Array.ForEach(set.Servers, server =>
            set.Ns.Api.Run(server, "sh", "-c", "dd if=/dev/zero of=/consul/data/raft/filler bs=1M || true")
        );
        PSObject early = set.Shell.Ok("Test-ConsulPetSet consul @kube").Output[0];
        Assert.Equal(("Disk", "Failed"), (early.Text("Name"), early.Text("Result")));

        // Consul has reserved space for its log.
        int written = 0;
        foreach (string value in ((int[])[400_000, 20_000, 1000, 10]).Select(static size => new string('x', size)))
        {
            Wait.Until(
                () => Enumerable.Range(0, 20).Any(_ => !set.Ns.Api.TryPutKey("consul-0", $"k/{written++}", value)),
                "the log does not fill"
            );
            Wait.IsTrueWithin(TimeSpan.FromSeconds(20), () => set.Ns.Api.Leader("consul-0", Wait.Timeout) is not null);
        }

        Wait.Until(
            () => !set.Ns.Api.TryPutKey("consul-0", $"k/{written++}") && set.Shell.Leader().Length == 0,
            "a leader lasts"
        );
        PSObject finding = set.WaitForCause("VolumeFull", "volumes-full");

        Assert.Contains(
            "Waiting does not help. Enlarge the file system of /consul/data/raft",
            finding.Text("Detail"),
            StringComparison.Ordinal
        );
        set.AssertFails("Wait-ConsulPetSet consul -TimeoutSeconds 3600", "WaitTimedOut", "no space left");
        Array.ForEach(set.Servers, server => set.Ns.Api.Run(server, "rm", "/consul/data/raft/filler"));
        set.AssertHealthy();
    }
}

public sealed class OutOfMemoryScenario
{
    // hashicorp/consul-helm#865
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Killed_servers_get_a_higher_limit_without_a_leader(ClusterKind cluster)
    {
        const string Small = "-Resources @{ requests = @{ memory = '100Mi' }; limits = @{ memory = '100Mi' } }";
        using var set = new BrokenSet(TestCluster.Get(cluster), "memory", $"{Small} {BrokenStartGuardParameter}");
        string value = Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(200_000));
        int written = 0;

        Wait.Until(
            () =>
                Enumerable
                    .Range(0, 20)
                    .Count(_ => !set.Ns.Api.TryPutKey(set.Servers[written % 3], $"big/{written++}", value)) > 1
                && set.Ns.Api.List("pods")
                    .Count(static pod => $"{pod.At("status")}".Contains("CrashLoopBackOff", StringComparison.Ordinal))
                    > 1,
            "the servers are not killed"
        );
        PSObject finding = set.WaitForCause("OutOfMemory", "out-of-memory");

        Assert.Contains("killed at the memory limit of 100Mi", finding.Text("Detail"), StringComparison.Ordinal);
        set.Shell.Ok(finding.Text("Fix"));

        // A modern Consul can exceed the first suggestion too, and then gets a second one.
        Wait.Until(
            () =>
                (finding = set.Shell.Ok("Test-ConsulPetSet consul @kube").Output[0]).Text("Result") != "Failed"
                || IsKilled(),
            "the set stays broken"
        );
        if (IsKilled())
        {
            set.Shell.Ok(finding.Text("Fix"));
        }

        set.AssertHealthy();

        bool IsKilled() => finding.Text("Cause") == "OutOfMemory";
    }
}
