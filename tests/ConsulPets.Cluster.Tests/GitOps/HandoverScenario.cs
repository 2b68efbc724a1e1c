using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>A field that Git deletes leaves a set that the module has created.</summary>
public sealed partial class HandoverScenario
{
    private const string Fields =
        "-Replicas 1 -Resources @{ limits = @{ memory = '1Gi' } } -NodeSelector @{ 'kubernetes.io/os' = 'linux' }";

    [Scenario(ClusterKind.Real, NeedsArgoCD = true, NeedsRealCluster = true)]
    public void Argo_CD_deletes_fields_with_an_apply_on_the_server(ClusterKind cluster) =>
        DeleteWithArgo(cluster, onServer: true);

    [Scenario(ClusterKind.Real, NeedsArgoCD = true, NeedsRealCluster = true)]
    public void Argo_CD_deletes_fields_with_an_apply_on_the_client(ClusterKind cluster) =>
        DeleteWithArgo(cluster, onServer: false);

    // As with version 0.4, nothing runs between the adoption and the commit.
    [Scenario(ClusterKind.Real, NeedsKubectl = true, NeedsRealCluster = true)]
    public void Fields_that_Flux_could_not_delete_are_gone_after_the_next_update(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "healed");
        using Shell shell = ns.OperatorShell();
        CustomResources.Define(new Kubectl(ns), FluxScenario.Group, "v1", "Kustomization");
        shell.Bootstrap("consul", $"{Fields} {ShortTimers}");
        using var runbook = new GitOpsRunbook(ns, shell, ns.Name);
        runbook.Follow(GitOpsStep.SetUp);
        FluxScenario.Reconcile(ns, runbook);
        DeleteFields(runbook);
        FluxScenario.Reconcile(ns, runbook);
        Assert.Contains(
            "nodeSelector",
            ns.Api.Get("statefulsets", "consul").At("spec").GetRawText(),
            StringComparison.Ordinal
        );
        Assert.Matches(
            @"not\s+in\s+Git:[\s\S]*resources[\s\S]*nodeSelector",
            shell.Show("Update-ConsulPetSet consul -WhatIf")
        );

        runbook.Follow(GitOpsStep.RollOutWithFlux);

        AssertGone(ns);
        string before = ArgoCDScenario.Written(ns);
        FluxScenario.Reconcile(ns, runbook);
        Assert.Equal(before, ArgoCDScenario.Written(ns));
        Assert.StartsWith("Nothing to do", shell.Show("Update-ConsulPetSet consul"), StringComparison.Ordinal);
    }

    private static void DeleteWithArgo(ClusterKind cluster, bool onServer)
    {
        using var ns = new TestNamespace(cluster, "handover");
        using Shell shell = ns.OperatorShell();
        using var argo = new ArgoCD(ns);
        argo.Start();
        shell.Bootstrap("consul", $"{Fields} {ShortTimers}");
        using var runbook = new GitOpsRunbook(ns, shell, argo.Namespace);
        runbook.Follow(GitOpsStep.SetUp);
        argo.CreateApplication(runbook, onServer);
        Dictionary<string, string> uids = ns.Api.PodUids();
        runbook.Follow(GitOpsStep.RollOut);
        Assert.Empty(ns.ReplacedPods(uids));

        // The account cannot list any Application.
        Assert.Equal("PetSetIsManaged", shell.Run("Update-ConsulPetSet consul -Image $other").ErrorId);

        DeleteFields(runbook);
        argo.WaitUntilSynced(runbook);
        Assert.DoesNotMatch("limits|nodeSelector", ns.Api.Get("statefulsets", "consul").At("spec").GetRawText());
        runbook.Follow(GitOpsStep.RollOut);

        AssertGone(ns);
    }

    private static void DeleteFields(GitOpsRunbook runbook)
    {
        File.WriteAllText(
            runbook.Manifest,
            LimitOrSelector().Replace(File.ReadAllText(runbook.Manifest), string.Empty)
        );
        runbook.Push();
    }

    private static void AssertGone(TestNamespace ns) =>
        Assert.DoesNotMatch(
            "limits|nodeSelector",
            $"{ns.Api.Get("statefulsets", "consul").At("spec")}{ns.Api.Get("pods", "consul-0").At("spec")}"
        );

    [GeneratedRegex(" *(limits|nodeSelector):\n.*\n", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex LimitOrSelector();
}
