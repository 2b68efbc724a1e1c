using System.Text.Json.Nodes;

namespace ConsulPets.Operations;

/// <summary>A request or a limit of a container.</summary>
/// <param name="Field"><c>requests</c> or <c>limits</c>.</param>
internal sealed record ResourceAmount(string Field, string Name, string Text, decimal Value);

/// <summary>
/// Finds the resources that a person or an autoscaler has added to a running Pod, and that its server loses when it
/// gets the resources of the template.
/// </summary>
internal static class ResizedPodRules
{
    /// <summary>Returns the amounts of a Pod that neither its template nor the planned change explains.</summary>
    public static IEnumerable<ResourceAmount> FindAdded(
        ResourceAmount[] pod,
        ResourceAmount[] template,
        ResourceAmount[] newTemplate
    )
    {
        return pod.Where(IsAdded);

        // An amount that the template lacks can come from a LimitRange. If the new template sets it, the plan says so.
        bool IsAdded(ResourceAmount amount) =>
            Find(template, amount) is { } declared ? amount.Value > declared.Value : Find(newTemplate, amount) is null;
    }

    /// <param name="hasDefaults">Whether the amounts of the new Pod include those that a LimitRange adds.</param>
    public static IEnumerable<string> DescribeLosses(
        IEnumerable<ResourceAmount> added,
        ResourceAmount[] newPod,
        bool hasDefaults
    )
    {
        foreach (ResourceAmount amount in added)
        {
            ResourceAmount? newAmount = Find(newPod, amount);
            bool isLower = newAmount is null
                ? hasDefaults && amount is { Field: "requests", Value: > 0 }
                : newAmount.Value < amount.Value;
            if (isLower)
            {
                yield return $"{amount.Field}.{amount.Name} {amount.Text} -> {newAmount?.Text ?? "0"}";
            }
        }
    }

    /// <summary>Names the resources that a Pod has beyond its template, and refuses to take memory in use.</summary>
    /// <param name="memory">Null if the memory limit does not get lower.</param>
    public static RolloutFinding Check(
        OperationView view,
        ObservedPod pod,
        string[] losses,
        LowerMemoryLimit? memory,
        IEnumerable<ResourceAmount> amountsOfAllPods
    )
    {
        string loss =
            $"{pod.Name} loses the resources that its Pod has beyond the template: {string.Join(", ", losses)}.";
        var update = new Suggestion.Change(
            ShellCommand.CreateParameter("Resources", GetLargest(pod, amountsOfAllPods))
        );
        string remedy = view.Workload.DeploymentTool is { } tool
            ? $"To keep them, first set them in {tool}."
            : $"To keep them, first run: {update.ToCommandText(view.Workload)}";
        if (memory?.Check(view.Workload) is not { } refusal)
        {
            return new RolloutFinding { Notes = [$"{loss} {remedy}"] };
        }

        string message = $"{refusal.Message} {loss}";
        return view.Operation.Waivers.HarmfulChanges
            ? new RolloutFinding { Risks = [$"{message} {remedy}"] }
            : RolloutFinding.Refuse(
                new PlanRefusal(refusal.ErrorId, message, $"To give up these resources, use -Force. {remedy}")
            );
    }

    // Kubernetes uses the limit for a missing request.
    private static ResourceAmount? Find(ResourceAmount[] amounts, ResourceAmount wanted) =>
        Array.Find(amounts, amount => amount.Name == wanted.Name && amount.Field == wanted.Field)
        ?? Array.Find(amounts, amount => amount.Name == wanted.Name && amount.Field == "limits");

    // The template applies to all servers, so it must lower none of them.
    private static JsonNode GetLargest(ObservedPod pod, IEnumerable<ResourceAmount> amountsOfAllPods)
    {
        JsonNode resources = JsonNode.Parse(pod.Resources)!;
        foreach (ResourceAmount amount in amountsOfAllPods.OrderBy(static amount => amount.Value))
        {
            JsonNode field = resources[amount.Field] ??= new JsonObject();
            field[amount.Name] = amount.Text;
        }

        return resources;
    }
}
