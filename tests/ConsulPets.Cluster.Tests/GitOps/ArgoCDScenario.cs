using System.Text.Json;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>The GitOps runbook with the real Argo CD: Git writes, and the module rolls out.</summary>
public sealed class ArgoCDScenario(ITestOutputHelper output)
{
    internal const string Settings =
        "-ServerConfig @{ log_level = 'INFO'; ports = @{ serf_wan = -1 }; "
        + "autopilot = @{ server_stabilization_time = '1s'; last_contact_threshold = '2s' } }";

    private static readonly string[] Servers = ["consul-0", "consul-1", "consul-2"];

    [Scenario(ClusterKind.Real, NeedsArgoCD = true, NeedsRealCluster = true)]
    public void Direct_update_is_refused_and_a_commit_is_rolled_out_in_place(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "gitops");
        using Shell shell = ns.OperatorShell();
        using var argo = new ArgoCD(ns);
        argo.Start();
        shell.Bootstrap("consul", Settings);
        using var runbook = new GitOpsRunbook(ns, shell, argo.Namespace);
        runbook.Follow(GitOpsStep.Permit);

        // Argo CD adopts objects that equal Git without writing to them.
        shell.Ok("Export-ConsulPetSet consul ./consul.yaml");
        runbook.Push();
        argo.CreateApplication(runbook);
        string before = Written(ns);
        Assert.DoesNotContain("argocd", before, StringComparison.Ordinal);
        Dictionary<string, string> uids = ns.Api.PodUids();
        AssertRefused(shell, runbook, "Update-ConsulPetSet consul -Image $other");
        Assert.Equal(before, Written(ns));

        using var writer = new SteadyWriter(ns, Servers);
        using var pods = new PodWatch(ns, Servers);
        runbook.Follow(GitOpsStep.SetUp);
        runbook.Commit(ns.Cluster.ConsulImage, ns.Cluster.OtherConsulImage);
        argo.WaitUntilSynced(runbook);
        output.WriteLine(shell.WaitForCheck("Update", "Warning").Text("Detail"));
        AssertImage(shell, ns.Cluster.ConsulImage);
        Assert.Empty(ns.ReplacedPods(uids));

        runbook.Follow(GitOpsStep.RollOut);
        AssertImage(shell, ns.Cluster.OtherConsulImage);

        // Before Consul 1.15, the leader gets a new Pod.
        Assert.InRange(
            ns.ReplacedPods(uids).Count(),
            0,
            Version.Parse(ns.Cluster.ConsulVersion) < new Version(1, 15) ? 1 : 0
        );
        AssertSettled(ns, shell, argo, runbook);
        pods.AssertNeverTwoDown();
        writer.AssertNothingLost();
    }

    [Scenario(ClusterKind.Real, NeedsArgoCD = true, NeedsRealCluster = true)]
    public void Three_commits_and_a_resize_keep_two_voters_and_all_writes(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "commits");
        using Shell shell = ns.OperatorShell();
        using var argo = new ArgoCD(ns);
        argo.Start();
        shell.Bootstrap("consul", Settings);
        using var runbook = new GitOpsRunbook(ns, shell, argo.Namespace);
        runbook.Follow(GitOpsStep.Permit);
        runbook.Follow(GitOpsStep.SetUp);
        argo.CreateApplication(runbook);
        shell.WaitUntilStable();

        using var writer = new SteadyWriter(ns, Servers);
        using var pods = new PodWatch(ns, Servers);
        using var voters = new VoterWatch(ns, Servers);
        runbook.Commit(ns.Cluster.ConsulImage, ns.Cluster.OtherConsulImage);
        RollOut(ns.Cluster.OtherConsulImage, "INFO");
        runbook.Commit("INFO", "WARN");
        RollOut(ns.Cluster.OtherConsulImage, "WARN");
        runbook.Follow(GitOpsStep.Revert);
        RollOut(ns.Cluster.OtherConsulImage, "INFO");

        // The commits are now the image, the setting, and its revert.
        runbook.Git("revert", "--no-edit", "HEAD~2");
        runbook.Git("push");
        RollOut(ns.Cluster.ConsulImage, "INFO");

        AssertRefused(shell, runbook, "Resize-ConsulPetSet consul -Replicas 5");
        Resize(5, () => runbook.Follow(GitOpsStep.Resize));
        Resize(3, () => shell.Ok("Resize-ConsulPetSet consul -Replicas 3"));
        AssertRefused(shell, runbook, "Update-ConsulPetSet consul -Image $other");

        pods.AssertNeverTwoDown();
        Assert.Equal(2, voters.End());
        output.WriteLine($"{writer.AssertNothingLost()} writes, longest gap {writer.LongestGap.TotalSeconds:0.0} s");

        void RollOut(string image, string level)
        {
            runbook.Follow(GitOpsStep.RollOut);
            AssertImage(shell, image);
            Assert.All(Servers, server => Assert.Equal(level, LogLevel(ns, server)));
            AssertSettled(ns, shell, argo, runbook);
        }

        void Resize(int size, Action resize)
        {
            runbook.Follow(GitOpsStep.Pause);
            resize();
            runbook.Follow(GitOpsStep.CommitAndResume);
            string manifest = File.ReadAllText(runbook.Manifest);
            Assert.Contains($"replicas: {size}", manifest, StringComparison.Ordinal);
            Assert.Contains($"\"bootstrap_expect\": {size}", manifest, StringComparison.Ordinal);
            Assert.DoesNotContain("argocd", manifest, StringComparison.Ordinal);

            // The pipeline also runs for this commit, and has nothing to do.
            Dictionary<string, string> uids = ns
                .Api.PodUids()
                .Where(static pod => Servers.Contains(pod.Key))
                .ToDictionary();
            runbook.Follow(GitOpsStep.RollOut);
            Assert.Empty(ns.ReplacedPods(uids));
            Assert.Equal($"{size}", shell.WaitUntilStable().Text("HealthyVoters"));
            AssertSettled(ns, shell, argo, runbook);
        }
    }

    internal static void AssertImage(Shell shell, string image) =>
        Assert.All(shell.Servers().Values, server => Assert.Equal(image, server.Text("Image")));

    // Everything that an update writes.
    internal static string Written(TestNamespace ns)
    {
        IEnumerable<JsonProperty> metadata = ns.Api.Get("statefulsets", "consul").At("metadata").EnumerateObject();
        return string.Concat(metadata.Where(static field => field.Name is "generation" or "annotations" or "labels"))
            + string.Concat(ns.Api.List("configmaps"));
    }

    private static string? LogLevel(TestNamespace ns, string server) =>
        ns.Api.GetConsul(server, "agent/self").At("DebugConfig") is var settings
        && settings.TryGetProperty("Logging", out JsonElement logging)
            ? logging.At("LogLevel").GetString()
            : settings.At("LogLevel").GetString();

    private static void AssertRefused(Shell shell, GitOpsRunbook runbook, string command)
    {
        ShellResult refused = shell.Run(command);
        Assert.Equal("PetSetIsManaged", refused.ErrorId);
        Assert.Matches($"Argo CD.*{runbook.App}", $"{refused.Errors[0]}");
        Assert.Matches(
            $"kubectl .*patch application.* {runbook.App} ",
            refused.Errors[0].ErrorDetails.RecommendedAction
        );
    }

    private static void AssertSettled(TestNamespace ns, Shell shell, ArgoCD argo, GitOpsRunbook runbook)
    {
        argo.WaitUntilSynced(runbook);
        Assert.False(ns.HasOperation());
        Assert.Equal("OnDelete", ns.Api.Get("statefulsets", "consul").At("spec.updateStrategy.type").GetString());
        shell.WaitForCheck("Update", "Passed");
        Assert.Matches($"Argo CD.*{runbook.App}", shell.WaitForCheck("Source", "Passed").Text("Detail"));
    }
}
