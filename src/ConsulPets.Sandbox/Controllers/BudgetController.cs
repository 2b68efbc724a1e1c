using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Computes how many Pods each PodDisruptionBudget allows to evict.</summary>
internal sealed class BudgetController(ControllerContext context)
    : Controller(
        context,
        "controllermanager",
        ResourceKinds.DisruptionBudgets,
        ResourceKinds.Pods,
        ResourceKinds.StatefulSets
    )
{
    protected override TimeSpan? Sync(StoredObject budget)
    {
        ObjectSelector selector = ObjectSelector.OfManifest(budget.Json.Part("spec", "selector"));
        StoredObject[] pods =
        [
            .. Registry.List(ResourceKinds.Pods, budget.Namespace).Where(pod => selector.Matches(pod.Json)),
        ];
        Change(budget, json => SetStatus(json, pods, Expected(budget.Namespace, pods), Now), WriteRequest.Status);
        return null;
    }

    private static void SetStatus(
        JsonObject budget,
        IReadOnlyList<StoredObject> pods,
        long expected,
        DateTimeOffset now
    )
    {
        // The API lists an evicted Pod here before it deletes the Pod.
        string[] evicted =
        [
            .. budget
                .Map("status", "disruptedPods")
                .Keys.Where(name => pods.Any(pod => pod.Name == name && !pod.IsBeingDeleted)),
        ];
        long healthy = pods.Count(pod =>
            PodState.IsReady(pod.Json) && !pod.IsBeingDeleted && !evicted.Contains(pod.Name)
        );
        long desired = IntOrPercent.Of(budget.At("spec", "maxUnavailable"), expected) is { } unavailable
            ? Math.Max(0, expected - unavailable)
            : IntOrPercent.Of(budget.At("spec", "minAvailable"), expected) ?? 0;
        long allowed = expected == 0 ? 0 : Math.Max(0, healthy - desired);
        JsonObject status = budget.Make("status");
        status["disruptedPods"] = new JsonObject(
            evicted.Select(name => KeyValuePair.Create(name, budget.At("status", "disruptedPods", name)?.DeepClone()))
        );
        status["observedGeneration"] = budget.Number("metadata", "generation");
        status["disruptionsAllowed"] = allowed;
        status["currentHealthy"] = healthy;
        status["desiredHealthy"] = desired;
        status["expectedPods"] = expected;
        PodState.SetCondition(
            budget,
            "DisruptionAllowed",
            allowed > 0 ? "True" : "False",
            now,
            allowed > 0 ? "SufficientPods" : "InsufficientPods"
        );
    }

    // A StatefulSet that is still starting counts with all its replicas.
    private long Expected(string namespaceName, StoredObject[] pods)
    {
        HashSet<string?> owners = [.. pods.Select(static pod => Owner.ControllerOf(pod)?.Uid)];
        long wanted = Registry
            .List(ResourceKinds.StatefulSets, namespaceName)
            .Where(set => owners.Contains(set.Uid))
            .Sum(static set => set.Json.Number("spec", "replicas") ?? 1);
        return Math.Max(wanted, pods.Length);
    }
}
