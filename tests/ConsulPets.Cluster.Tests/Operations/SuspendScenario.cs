using System.Management.Automation;
using System.Text.Json.Nodes;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

public sealed class SuspendScenario(ITestOutputHelper output) : MeasuredScenario(output)
{
    private const string Operation = "consulpets.io/operation";

    // Consul 1.15.3 and later write this file, and refuse to start if the time in it is old.
    private const string ServerMetadata = "/consul/data/server_metadata.json";
    private const string LongAgo = """{"last_seen_unix":1}""";

    [Scenario(ClusterKind.Real)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Suspended_set_resumes_with_the_same_members(ClusterKind cluster) =>
        SuspendAndResume(cluster, "suspend and resume", ShortTimers);

    /// <summary>
    /// These servers stop together and return with other IP addresses, while their disks still have the old addresses
    /// of all.
    /// </summary>
    [Scenario(ClusterKind.Sandbox)]
    public void Suspended_set_resumes_if_its_servers_do_not_leave_raft(ClusterKind cluster) =>
        SuspendAndResume(cluster, "suspend and resume of servers that do not leave", ShortTimersWithoutLeaving);

    private void SuspendAndResume(ClusterKind cluster, string title, string configuration)
    {
        using var ns = new TestNamespace(cluster, "pause");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", configuration);
        foreach (int leader in Leaders(ns, shell, 3))
        {
            Measure(ns, $"{title}, leader at {leader}", 3, () => SuspendAndResume(shell, ns));
        }
    }

    private static void SuspendAndResume(Shell shell, TestNamespace ns)
    {
        Dictionary<string, PSObject> before = shell.Servers();
        ns.Api.Run("consul-1", "sh", "-c", $"echo '{LongAgo}' > {ServerMetadata}");
        Assert.Equal("Suspended", shell.One("Suspend-ConsulPetSet consul @kube -PassThru").Text("Status"));
        Assert.Empty(ns.Api.PodUids());
        Assert.Equal(3, ns.Api.Names("persistentvolumeclaims").Length);
        foreach (
            string command in (string[])
                [
                    "Restart-ConsulPetSet consul",
                    "Update-ConsulPetSet consul -Image $other",
                    "Resize-ConsulPetSet consul 5",
                ]
        )
        {
            Assert.Equal((command, "PetSetIsSuspended"), (command, shell.Run($"{command} @kube").ErrorId));
        }

        // Without the time, the set can have been suspended for longer than Consul accepts.
        string state = ns
            .Api.Get("statefulsets", "consul")
            .At("metadata.annotations")
            .GetProperty(Operation)
            .GetString()!;
        JsonObject unknown = JsonNode.Parse(state)!.AsObject();
        Assert.True(unknown.Remove("stoppedAt"));
        var annotations = new JsonObject { [Operation] = unknown.ToJsonString() };
        ns.Api.Patch(
            "statefulsets",
            "consul",
            new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } }.ToJsonString()
        );
        Assert.Equal("WaitTimedOut", shell.Run("Wait-ConsulPetSet consul @kube -TimeoutSeconds 1").ErrorId);
        string fix = shell.One("Test-ConsulPetSet consul @kube | Where-Object Fix").Text("Fix");
        Assert.StartsWith("Resume-ConsulPetSet consul", fix, StringComparison.Ordinal);
        shell.Ok(fix);
        Dictionary<string, PSObject> after = shell.Servers();
        Assert.DoesNotContain(
            LongAgo,
            ns.Api.Run("consul-1", "sh", "-c", $"cat {ServerMetadata} || true"),
            StringComparison.Ordinal
        );
        Assert.Equal(before.Keys.Order(), after.Keys.Order());
        Assert.All(before.Keys, server => Assert.Equal(before[server].Text("NodeId"), after[server].Text("NodeId")));
        Assert.Equal("Healthy", shell.WaitUntilStable().Text("Status"));
        Assert.Equal("2", shell.One("Get-ConsulAutopilot consul @kube").Text("MinQuorum"));
        Assert.False(ns.HasOperation());
    }
}
