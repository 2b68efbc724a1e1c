namespace ConsulPets.Cluster.Tests;

/// <summary>
/// The GitOps runbook with a simulated Flux: a forced server-side apply with the field manager and the labels of its
/// controller.
/// </summary>
public sealed class FluxScenario
{
    internal const string Group = "kustomize.toolkit.fluxcd.io";

    [Scenario(ClusterKind.Real, NeedsKubectl = true, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Commit_is_rolled_out_and_a_direct_change_needs_a_suspended_Kustomization(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "flux");
        using Shell shell = ns.OperatorShell();
        var kubectl = new Kubectl(ns);
        CustomResources.Define(kubectl, Group, "v1", "Kustomization");
        shell.Bootstrap("consul", ArgoCDScenario.Settings);
        using var runbook = new GitOpsRunbook(ns, shell, ns.Name);
        runbook.Follow(GitOpsStep.SetUp);
        Reconcile(ns, runbook);

        string before = ArgoCDScenario.Written(ns);
        ShellResult refused = shell.Run("Update-ConsulPetSet consul -Image $other");
        Assert.Equal("PetSetIsManaged", refused.ErrorId);
        Assert.Matches($"Flux.*{runbook.App}", $"{refused.Errors[0]}");
        Assert.Matches(
            $"kubectl .*patch kustomization.* {runbook.App} ",
            refused.Errors[0].ErrorDetails.RecommendedAction
        );
        Assert.Equal(before, ArgoCDScenario.Written(ns));

        using var writer = new SteadyWriter(ns, "consul-0", "consul-1", "consul-2");
        using var pods = new PodWatch(ns, 3);
        runbook.Commit(ns.Cluster.ConsulImage, ns.Cluster.OtherConsulImage);
        Reconcile(ns, runbook);
        runbook.Follow(GitOpsStep.RollOutWithFlux);
        ArgoCDScenario.AssertImage(shell, ns.Cluster.OtherConsulImage);

        // The next interval has nothing to revert.
        before = ArgoCDScenario.Written(ns);
        Reconcile(ns, runbook);
        Assert.Equal(before, ArgoCDScenario.Written(ns));

        runbook.Follow(GitOpsStep.SuspendFlux);
        Assert.Contains(shell.Ok("Update-ConsulPetSet consul -Image $image").Warnings, static warning =>
            warning.Contains("Flux", StringComparison.Ordinal)
        );
        ArgoCDScenario.AssertImage(shell, ns.Cluster.ConsulImage);
        Assert.Equal("OnDelete", ns.Api.Get("statefulsets", "consul").At("spec.updateStrategy.type").GetString());
        pods.AssertNeverTwoDown();
        writer.AssertNothingLost();

        // A parent Kustomization would remove a field of kubectl's own manager.
        Assert.Matches(
            @"f:suspend[^\]]*?""manager"": ""flux-client-side-apply",
            kubectl.Run($"get kustomization {runbook.App} -o json --show-managed-fields")
        );
        runbook.Follow(GitOpsStep.ResumeFlux);
        Assert.Equal("PetSetIsManaged", shell.Run("Update-ConsulPetSet consul -Image $other").ErrorId);
    }

    // The Kustomization has the commit before the HelmRelease has changed the template.
    [Scenario(ClusterKind.Real, NeedsKubectl = true, NeedsRealCluster = true)]
    public void Pipeline_step_waits_for_the_HelmRelease(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "release");
        using Shell shell = ns.OperatorShell();
        var kubectl = new Kubectl(ns);
        CustomResources.Define(kubectl, Group, "v1", "Kustomization");
        CustomResources.Define(kubectl, "helm.toolkit.fluxcd.io", "v2", "HelmRelease");
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        using var runbook = new GitOpsRunbook(ns, shell, ns.Name);
        runbook.Follow(GitOpsStep.SetUp);
        Reconcile(ns, runbook);
        runbook.Commit(ns.Cluster.ConsulImage, ns.Cluster.OtherConsulImage);
        string Release(int observed) =>
            $$"""
                apiVersion: helm.toolkit.fluxcd.io/v2
                kind: HelmRelease
                metadata: { name: consul }
                status: { observedGeneration: {{observed}}, conditions: [{ type: Ready, status: 'True', observedGeneration: 2 }] }
                """;
        kubectl.Run("apply -f -", Release(observed: 0));
        kubectl.Run([
            "patch",
            "kustomization",
            runbook.App,
            "--type=merge",
            "-p",
            $$$"""{"status":{"lastAppliedRevision":"main@sha1:{{{runbook.Git("rev-parse", "HEAD")}}}"}}""",
        ]);

        // The upgrade ends only after the step has begun to wait for it.
        runbook.BeforeKubectl = arguments =>
        {
            if (arguments.Any(static argument => argument.Contains("observedGeneration", StringComparison.Ordinal)))
            {
                Reconcile(ns, runbook);
                kubectl.Run("apply -f -", Release(observed: 1));
            }
        };
        runbook.Follow(GitOpsStep.RollOutWithHelmRelease);

        ArgoCDScenario.AssertImage(shell, ns.Cluster.OtherConsulImage);
    }

    internal static void Reconcile(TestNamespace ns, GitOpsRunbook runbook)
    {
        var kubectl = new Kubectl(ns);
        string labeled = kubectl.Run(
            $"label --local -o json -f {runbook.Manifest} {Group}/name={runbook.App} {Group}/namespace={ns.Name}"
        );
        kubectl.Run("apply --server-side --force-conflicts --field-manager=kustomize-controller -f -", labeled);
        kubectl.Run(
            "apply -f -",
            $$"""
            apiVersion: {{Group}}/v1
            kind: Kustomization
            metadata: { name: {{runbook.App}} }
            spec: { interval: 10m, prune: true, sourceRef: { kind: GitRepository, name: consul } }
            status: { lastAppliedRevision: 'main@sha1:{{runbook.Git("rev-parse", "HEAD")}}' }
            """
        );
    }
}
