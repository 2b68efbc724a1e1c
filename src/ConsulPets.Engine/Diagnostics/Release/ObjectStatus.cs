using System.Text.Json;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads the status of an object of any kind by the conventions of the Kubernetes API.</summary>
internal sealed class ObjectStatus(string kind, JsonElement item)
{
    // Each other condition is good if it is true.
    private static readonly string[] BadConditions =
    [
        "Conflicted",
        "Degraded",
        "Failed",
        "FailureTarget",
        "NonStructuralSchema",
        "ReplicaFailure",
        "Stalled",
        "Suspended",
        "Terminating",
    ];

    /// <summary>What is not as it should be. Empty for an object that is ready, or that has no status.</summary>
    public IEnumerable<string> Remarks => FindUnsettledParts().Concat(FindConditions().Select(Describe));

    /// <summary>The reasons of the conditions among the remarks.</summary>
    public IEnumerable<string> Reasons => FindConditions().Select(static condition => condition.Text("reason"));

    private static string Describe(JsonElement condition)
    {
        string state = $"{condition.Text("type")}={condition.Text("status")}";
        return $"{state} {condition.Text("reason")} {condition.Text("message")}".Trim();
    }

    // A budget can be meant to allow no disruption.
    private IEnumerable<JsonElement> FindConditions() =>
        item.Items("status", "conditions")
            .Where(static condition => condition.Text("type") is not ("DisruptionAllowed" or "Unused"))
            .Where(static condition =>
                condition.Text("status") != (BadConditions.Contains(condition.Text("type")) ? "False" : "True")
            );

    private IEnumerable<string> FindUnsettledParts()
    {
        if (item.IsDeleting())
        {
            yield return $"terminating, with the finalizers [{string.Join(',', item.Texts("metadata", "finalizers"))}]";
        }

        if (item.Number("status", "observedGeneration") < item.Number("metadata", "generation"))
        {
            yield return "its controller has not seen the last change";
        }

        if (item.TextOrNull("status", "phase") is { } phase and not ("Active" or "Bound" or "Running" or "Succeeded"))
        {
            yield return phase;
        }

        bool isLoadBalancer = kind == "Ingress" || item.Text("spec", "type") == "LoadBalancer";
        if (isLoadBalancer && !item.Items("status", "loadBalancer", "ingress").Any())
        {
            yield return "has no external address";
        }

        if (kind == "Job" && item.Condition("Complete").Text("status") != "True")
        {
            yield return "has not completed";
        }

        long? desired = item.Number("spec", "replicas") ?? item.Number("status", "desiredNumberScheduled");
        int ready = item.Count("status", "readyReplicas") + item.Count("status", "numberReady");
        if (ready < desired || desired == 0)
        {
            yield return $"{ready} of {desired} Pods are ready";
        }

        int updated = item.Count("status", "updatedReplicas") + item.Count("status", "updatedNumberScheduled");
        int paused = item.Count("spec", "updateStrategy", "rollingUpdate", "partition");
        if (updated + paused < desired && item.Text("spec", "updateStrategy", "type") != "OnDelete")
        {
            yield return $"{updated} of {desired} Pods are updated";
        }
    }
}
