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
        ObjectSelector selector = ObjectSelector.FromManifest(budget.Json.GetObject("spec", "selector"));
        StoredObject[] pods =
        [
            .. Registry.List(ResourceKinds.Pods, budget.Namespace).Where(pod => selector.Matches(pod.Json)),
        ];
        UpdateObject(
            budget,
            json => SetStatus(json, pods, CountExpectedPods(budget.Namespace, pods), Now),
            WriteRequest.Status
        );
        return null;
    }

    private static void SetStatus(
        JsonObject budget,
        IReadOnlyList<StoredObject> pods,
        long expectedPods,
        DateTimeOffset now
    )
    {
        // The API lists an evicted Pod here before it deletes the Pod.
        string[] evictedNames =
        [
            .. budget
                .GetStringMap("status", "disruptedPods")
                .Keys.Where(name => pods.Any(pod => pod.Name == name && !pod.IsBeingDeleted)),
        ];
        long currentHealthy = pods.Count(pod =>
            PodState.IsReady(pod.Json) && !pod.IsBeingDeleted && !evictedNames.Contains(pod.Name)
        );
        long desiredHealthy = CountDesiredHealthy(budget, expectedPods);
        long disruptionsAllowed = expectedPods == 0 ? 0 : Math.Max(0, currentHealthy - desiredHealthy);
        JsonObject status = budget.GetOrAddObject("status");
        status["disruptedPods"] = new JsonObject(
            evictedNames.Select(name =>
                KeyValuePair.Create(name, budget.GetNode("status", "disruptedPods", name)?.DeepClone())
            )
        );
        status["observedGeneration"] = budget.GetNumber("metadata", "generation");
        status["disruptionsAllowed"] = disruptionsAllowed;
        status["currentHealthy"] = currentHealthy;
        status["desiredHealthy"] = desiredHealthy;
        status["expectedPods"] = expectedPods;
        PodState.SetCondition(
            budget,
            "DisruptionAllowed",
            disruptionsAllowed > 0 ? "True" : "False",
            now,
            disruptionsAllowed > 0 ? "SufficientPods" : "InsufficientPods"
        );
    }

    private static long CountDesiredHealthy(JsonObject budget, long expectedPods)
    {
        long? maxUnavailable = IntOrPercent.Resolve(budget.GetNode("spec", "maxUnavailable"), expectedPods);
        if (maxUnavailable is not null)
        {
            return Math.Max(0, expectedPods - maxUnavailable.Value);
        }

        return IntOrPercent.Resolve(budget.GetNode("spec", "minAvailable"), expectedPods) ?? 0;
    }

    // A StatefulSet that is still starting counts with all its replicas.
    private long CountExpectedPods(string namespaceName, StoredObject[] pods)
    {
        HashSet<string?> ownerUids = [.. pods.Select(static pod => Owner.FindController(pod)?.Uid)];
        long desiredReplicas = Registry
            .List(ResourceKinds.StatefulSets, namespaceName)
            .Where(set => ownerUids.Contains(set.Uid))
            .Sum(static set => set.Json.GetNumber("spec", "replicas") ?? 1);
        return Math.Max(desiredReplicas, pods.Length);
    }
}
