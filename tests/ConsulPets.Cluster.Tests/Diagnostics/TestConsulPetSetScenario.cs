using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Creates the faults that Test-ConsulPetSet reports, and fixes them with the very commands that it names.
/// </summary>
public sealed class TestConsulPetSetScenario
{
    private const string UnusedClaim = """
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata:
          name: data-consul-7
          labels: { app.kubernetes.io/name: consul, app.kubernetes.io/instance: consul, app.kubernetes.io/component: server }
        spec:
          accessModes: [ReadWriteOnce]
          resources: { requests: { storage: 1Gi } }
        """;

    // A current kubectl creates the budget with protobuf, which the sandbox does not read.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Missing_and_left_over_objects_are_reported_and_fixed(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "checks");
        using Shell shell = ns.Shell();
        SetMode.Apply(shell, hasPlainGossip: true);
        shell.Bootstrap("consul", ShortTimers);
        Wait.Until(shell.PassesQuietly, () => shell.Show("Test-ConsulPetSet consul @kube"));

        ns.Api.Delete("poddisruptionbudgets", "consul");
        shell.Fix(shell.WaitForCheck("Budget", "Warning"));

        ns.Api.Create(UnusedClaim);

        // The suggested command deletes nothing.
        string list = shell.WaitForCheck("Volumes", "Warning").Text("Fix");
        Assert.Equal("data-consul-7", shell.One(list).Text("Name"));
        shell.Ok($"{list} | Remove-StalePet -IncludeVolume");
        shell.WaitForCheck("Volumes", "Passed");
        Assert.DoesNotContain("data-consul-7", ns.Api.Names("persistentvolumeclaims"));

        ns.Consul("consul-0", "operator", "autopilot", "set-config", "-min-quorum=1");
        shell.Fix(shell.WaitForCheck("MinQuorum", "Warning"));

        ns.Api.Patch("statefulsets", "consul", """{"spec":{"updateStrategy":{"rollingUpdate":{"partition":3}}}}""");
        shell.Fix(shell.WaitForCheck("Update", "Warning"));
        Wait.Until(shell.PassesQuietly, () => shell.Show("Test-ConsulPetSet consul @kube"));
        AddDuplicateNodeId(ns, shell);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Stopped_updates_and_a_lost_quorum_are_reported_and_fixed(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "stuck");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimersWithoutLeaving);
        RestrictNodes(ns, shell);
        StopUpdate(ns, shell);
        LoseQuorum(ns, shell);
    }

    // A copied data folder has this effect. Consul does not let the copy join, and still lists it as alive.
    private static void AddDuplicateNodeId(TestNamespace ns, Shell shell)
    {
        Dictionary<string, PSObject> servers = shell.Servers();
        ns.Api.Create(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: { name: twin }
            spec:
              terminationGracePeriodSeconds: 1
              containers:
              - name: consul
                image: {{ns.Cluster.ConsulImage}}
                command:
                - /bin/sh
                - -ec
                - exec consul agent -node=twin -node-id={{servers["consul-1"].Text("NodeId")}} -data-dir=/tmp/twin -bind="$POD_IP" -retry-join={{servers[
                "consul-0"
            ].Text("PodIP")}} -retry-interval=2s
                env: [{ name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }]
            """
        );
        PSObject check = shell.WaitForCheck("NodeIds", "Failed");
        Assert.Contains("twin", (IList<string>)check.Properties["Target"].Value);
        Assert.Contains("Get-ConsulMember twin -PetSet consul", check.Text("Fix"), StringComparison.Ordinal);
        Assert.False(shell.PassesQuietly());
        ns.Api.KillPods("twin");
    }

    // With the strategy OnDelete, a new template moves no Pod.
    private static void RestrictNodes(TestNamespace ns, Shell shell)
    {
        using Shell admin = ns.NewShell(ns.Cluster.AdminKubeConfig);
        ns.Api.Patch(
            "statefulsets",
            "consul",
            """{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}"""
        );
        ns.Api.Patch(
            "statefulsets",
            "consul",
            """
            {"spec":{"template":{"spec":{
              "nodeSelector":{"kubernetes.io/hostname":"NODE"},
              "affinity":{"$patch":"replace","podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[
                {"topologyKey":"kubernetes.io/hostname","labelSelector":{"matchLabels":{"app.kubernetes.io/instance":"consul"}}}]}}}}}}
            """.Replace("NODE", shell.Servers()["consul-0"].Text("Node"), StringComparison.Ordinal)
        );
        PSObject nodes = admin.WaitForCheck("Nodes", "Failed", parameters: $"-Namespace {ns.Name}");
        Assert.StartsWith("kubectl get nodes ", nodes.Text("Fix"), StringComparison.Ordinal);

        // An operator cannot list nodes.
        shell.WaitForCheck("Nodes", "Skipped");

        ns.Api.Patch(
            "statefulsets",
            "consul",
            """{"spec":{"template":{"spec":{"nodeSelector":null,"affinity":null}}}}"""
        );
        ns.Api.Patch(
            "statefulsets",
            "consul",
            """{"spec":{"template":{"metadata":{"annotations":{"changed":"yes"}}}}}"""
        );
        PSObject update = shell.WaitForCheck("Update", "Warning", targets: ["consul-0", "consul-1", "consul-2"]);
        Assert.StartsWith("Update-ConsulPetSet consul ", update.Text("Fix"), StringComparison.Ordinal);
        shell.Fix(update);
        Assert.Equal("OnDelete", ns.Api.Get("statefulsets", "consul").At("spec.updateStrategy.type").GetString());
    }

    private static void StopUpdate(TestNamespace ns, Shell shell)
    {
        ns.Api.Patch(
            "statefulsets",
            "consul",
            """{"spec":{"updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"partition":2}}}}"""
        );
        SetImage(ns, "hashicorp/consl:1.8.7");
        PSObject? image = null;

        // The command can read the StatefulSet before its status contains the new revision.
        Wait.Until(
            () =>
            {
                image = shell.WaitForCheck("Image", "Failed", targets: ["consul-2"]);
                return image.Text("Fix").StartsWith("Undo-ConsulPetSet consul ", StringComparison.Ordinal);
            },
            () => $"the check suggests another command: {image?.Text("Fix")}"
        );
        shell.WaitForCheck("Update", "Warning");
        shell.WaitForCheck("Voters", "Failed");
        Assert.False(shell.PassesQuietly());
        shell.Fix(image!);
        shell.WaitUntilStable();
        shell.WaitForCheck("Voters", "Passed");
    }

    private static void LoseQuorum(TestNamespace ns, Shell shell)
    {
        ns.Api.Patch(
            "statefulsets",
            "consul",
            """{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}"""
        );
        SetImage(ns, TestCluster.MissingImage);
        Assert.Equal("PetSetIsUpdating", shell.Run("Restart-ConsulPet consul-2 @kube").ErrorId);
        Assert.Equal("ImageNotUsable", shell.Run("Update-ConsulPetSet consul @kube").ErrorId);
        ns.Api.KillPods("consul-2");
        Wait.Until(
            () =>
                shell.Run("Wait-ConsulPetSet consul @kube -For Stable -TimeoutSeconds 10").Errors is [{ } error]
                && NamesMissingImage(error.Exception.Message),
            "the command does not report the missing image"
        );

        // The server is missing as long as nobody helps, and its name is still in use.
        Assert.Contains(shell.Servers()["consul-2"].Text("MemberStatus"), new[] { "Failed", "Left", "None" });
        shell.None("Find-StalePet consul @kube -IntervalSeconds 2");
        string leader = string.Empty;
        Wait.Until(() => (leader = shell.Leader()).Length > 0, "there is no leader");
        string follower = leader == "consul-0" ? "consul-1" : "consul-0";
        Assert.Equal("QuorumWouldBeLost", shell.Run($"Restart-ConsulPet {follower} @kube -Force").ErrorId);

        ns.Api.KillPods(follower);
        Wait.Until(
            () =>
                shell.One("Get-ConsulPetSet consul @kube") is var set
                && (set.Text("Status"), set.Text("FailureTolerance")) == ("NoLeader", "0"),
            () => shell.Show("Get-ConsulPetSet consul @kube")
        );
        Assert.Equal("NoConsulLeader", shell.Run($"Restart-ConsulPet {leader} @kube -Force").ErrorId);
        shell.None("Find-StalePet consul @kube -IntervalSeconds 2");
        foreach (string name in (string[])["Leader", "Quorum", "Members"])
        {
            shell.WaitForCheck(name, "Failed");
        }

        shell.WaitForCheck("MinQuorum", "Unknown");
        shell.WaitForCheck("RaftPeers", "Unknown");
        Assert.False(shell.PassesQuietly());
    }

    private static bool NamesMissingImage(string message) =>
        message.Contains("consul-2", StringComparison.Ordinal) && message.Contains("Image", StringComparison.Ordinal);

    private static void SetImage(TestNamespace ns, string image) =>
        ns.Api.Patch(
            "statefulsets",
            "consul",
            """{"spec":{"template":{"spec":{"containers":[{"name":"consul","image":"IMAGE"}]}}}}""".Replace(
                "IMAGE",
                image,
                StringComparison.Ordinal
            )
        );
}
