using System.Text.Json;

namespace ConsulPets.Operations;

/// <summary>
/// The labels that an operation removes from servers, or to which it gives another value. A Service that selects one
/// loses these servers.
/// </summary>
/// <param name="Servers">The servers that get the template in this run.</param>
/// <param name="Names">
/// Only labels from a template, because a webhook or a controller adds its own labels to a new Pod again.
/// </param>
/// <param name="NextLabels">The labels of the template after the operation.</param>
internal sealed record LostLabels(
    IReadOnlyList<string> Servers,
    IReadOnlyList<string> Names,
    IReadOnlyDictionary<string, string> NextLabels
)
{
    /// <summary>Returns null if no server loses a label.</summary>
    public static LostLabels? Find(
        OperationView view,
        RolloutChange change,
        ConsulPetPlan plan,
        IReadOnlyDictionary<string, string> nextLabels
    )
    {
        // The servers that stay in a resize keep their Pods.
        if (view.Operation.Kind == OperationKind.Resize)
        {
            return null;
        }

        string[] servers =
        [
            .. change.Servers.Keys.Where(server =>
                plan.PausedAfter is null || plan.Steps.Any(step => step.Server == server)
            ),
        ];
        List<string> names =
        [
            .. from difference in change.Differences
            where difference.Key.Group == PodSetting.Label.Noun && difference.Before is not null
            select difference.Key.Name,
        ];

        // The differences leave this label out.
        if (
            nextLabels.GetValueOrDefault(ServiceLabel.Name) != ServiceLabel.ServingValue
            && view.Set.Pods.Any(static pod => pod.HasServingLabel is not null)
        )
        {
            names.Add(ServiceLabel.Name);
        }

        return servers.Length == 0 || names.Count == 0 ? null : new(servers, names, nextLabels);
    }

    /// <summary>Returns the names of the lost labels that a selector requires.</summary>
    public string[] FindInSelector(IReadOnlyDictionary<string, string> selector) =>
        [
            .. from label in selector
            where Names.Contains(label.Key) && NextLabels.GetValueOrDefault(label.Key) != label.Value
            select label.Key,
        ];

    /// <summary>Refuses the operation if a Service loses servers, and keeps no ready Pod.</summary>
    /// <param name="lostLabels">The result of <see cref="FindInSelector"/> for its selector.</param>
    /// <param name="selectedPods">The Pods that the Service selects now, also those of other workloads.</param>
    public PlanRefusal? CheckService(
        ObservedWorkload workload,
        string service,
        string[] lostLabels,
        IReadOnlyList<ObservedPod> selectedPods
    )
    {
        bool losesServers = selectedPods.Any(pod => Servers.Contains(pod.Name));
        bool keepsReadyPod = selectedPods.Any(pod =>
            pod is { Ready: true, Deleting: false } && !Servers.Contains(pod.Name)
        );
        if (!losesServers || keepsReadyPod)
        {
            return null;
        }

        // Without the set's own labels, the rest of the selector could be empty, or match other Pods.
        Dictionary<string, string?> selector = lostLabels
            .Union(workload.SelectedLabels.Keys)
            .ToDictionary(static name => name, name => workload.SelectedLabels.GetValueOrDefault(name));
        string patch = JsonSerializer.Serialize(new { spec = new { selector } });
        string quotedNames = Phrases.List([.. lostLabels.Select(static name => $"'{name}'")]);
        string labels = lostLabels.Length == 1 ? $"label {quotedNames}" : $"labels {quotedNames}";
        string source = workload.DeploymentTool is null
            ? string.Empty
            : $", also in the source that {workload.DeploymentTool} applies";
        return new PlanRefusal(
            ErrorId.ServiceWouldBeEmpty,
            $"The Service '{service}' would lose all its servers, because it selects the {labels}, "
                + "which this command removes or changes.",
            $"Change the selector first{source}. "
                + Advice.Run(
                    "To select the servers of any revision",
                    Suggestion.PatchServices([service], patch).ToCommand(workload)
                )
        );
    }
}
