using System.Text.Json;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Reads the resources and the memory in use for <see cref="ResizedPodRules"/>.</summary>
internal sealed class ResizedPodChecker(ClusterConnection cluster, RolloutContext subject)
{
    private readonly ObservedWorkload workload = subject.View.Workload;
    private readonly HashSet<(string Uid, string Resources)> checkedPods = [];

    public async Task<RolloutFinding> CheckAsync(IEnumerable<ObservedPod> pods, CancellationToken cancellationToken)
    {
        RolloutFinding findings = RolloutFinding.None;
        (JsonElement, bool)? newPod = null;
        ObservedPod[] resizedPods =
        [
            .. pods.Where(pod => !checkedPods.Contains((pod.Uid, pod.Resources)) && FindAdded(pod).Any()),
        ];
        foreach (ObservedPod pod in resizedPods)
        {
            newPod ??= await ReadNewResourcesAsync(cancellationToken);
            (JsonElement newResources, bool hasDefaults) = newPod.Value;
            string[] losses =
            [
                .. ResizedPodRules.DescribeLosses(FindAdded(pod), GetAmounts(newResources), hasDefaults),
            ];
            if (losses.Length > 0)
            {
                LowerMemoryLimit? memory = await MeasureAsync(pod, newResources, cancellationToken);
                IEnumerable<ResourceAmount> amounts = subject
                    .View.Pods.Append(pod)
                    .SelectMany(static server => GetAmounts(server.Resources));
                findings = findings.Merge(ResizedPodRules.Check(subject.View, pod, losses, memory, amounts));
            }
        }

        checkedPods.UnionWith(resizedPods.Select(static pod => (pod.Uid, pod.Resources)));
        return findings;
    }

    // The template of an outdated Pod is that of its revision. The plan already names what differs between templates.
    private IEnumerable<ResourceAmount> FindAdded(ObservedPod pod)
    {
        if (pod.LastInPlaceChange is { IsComplete: false })
        {
            return [];
        }

        ServerSetup? setup = subject.Change.Servers.GetValueOrDefault(pod.Name);
        ResourceAmount[] template = setup is null ? GetAmounts(workload.Resources) : GetAmounts(setup);
        ResourceAmount[] newTemplate = setup is null ? template : GetAmounts(subject.Change.NextTemplate);
        return ResizedPodRules.FindAdded(GetAmounts(pod.Resources), template, newTemplate);
    }

    // The webhook of an autoscaler can give the added resources to the new Pod too.
    private async Task<(JsonElement Resources, bool HasDefaults)> ReadNewResourcesAsync(
        CancellationToken cancellationToken
    )
    {
        JsonElement workloadJson = await cluster.GetAsync(workload, cancellationToken);
        JsonElement template = subject.Template?.Template ?? workloadJson.Template();
        JsonElement? newPod = await cluster.TryAsync("cannot try a new Pod", () =>
            cluster.Api.DryRunCreateAsync(
                KubernetesResource.Pods,
                StartPrerequisiteReader.CreateDryRunPod(workload, workloadJson, template),
                cancellationToken
            )
        );
        JsonElement container = ConsulContainer.Find((newPod ?? template).GetProperty("spec"));
        return (container.Find("resources") ?? default, newPod is not null);
    }

    private async Task<LowerMemoryLimit?> MeasureAsync(
        ObservedPod pod,
        JsonElement newResources,
        CancellationToken cancellationToken
    )
    {
        long? newLimit = Quantity.ParseBytes(newResources.TextOrNull("limits", "memory"));
        if (newLimit is null || pod.MemoryLimit is null || newLimit.Value >= pod.MemoryLimit.Bytes)
        {
            return null;
        }

        return await MemoryReader.MeasureAsync(cluster, workload, [pod], newLimit.Value, cancellationToken);
    }

    private static ResourceAmount[] GetAmounts(string json) =>
        GetAmounts(JsonSerializer.Deserialize<JsonElement>(json));

    private static ResourceAmount[] GetAmounts(JsonElement resources) =>
        [
            .. from field in (string[])["limits", "requests"]
            from entry in resources.Map(field)
            select ParseAmount(field, entry.Key, entry.Value),
        ];

    private static ResourceAmount[] GetAmounts(ServerSetup setup) =>
        [
            .. from entry in setup.Values
            let path = entry.Key.Name.Split('.', 2)
            where entry.Key.Group == SetupKey.Resources && path is ["limits" or "requests", _]
            select ParseAmount(path[0], path[1], entry.Value),
        ];

    private static ResourceAmount ParseAmount(string field, string name, string text) =>
        new(field, name, text, Quantity.Parse(text) ?? 0);
}
