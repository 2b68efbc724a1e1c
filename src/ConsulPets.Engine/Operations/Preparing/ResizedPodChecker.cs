using System.Text.Json;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Finds the resources that a person or an autoscaler has added to a running Pod, and that its server loses when it
/// gets the resources of the template.
/// </summary>
internal sealed class ResizedPodChecker(ClusterConnection cluster, RolloutContext subject)
{
    private readonly ObservedWorkload workload = subject.View.Workload;
    private readonly HashSet<(string Uid, string Resources)> checkedPods = [];

    public async Task<RolloutFinding> CheckAsync(IEnumerable<ObservedPod> pods, CancellationToken cancellationToken)
    {
        RolloutFinding findings = RolloutFinding.None;
        JsonElement? newResources = null;
        ObservedPod[] resizedPods =
        [
            .. pods.Where(pod => !checkedPods.Contains((pod.Uid, pod.Resources)) && DiffersFromTemplate(pod)),
        ];
        foreach (ObservedPod pod in resizedPods)
        {
            newResources ??= await ReadNewResourcesAsync(cancellationToken);
            string[] losses = [.. FindLosses(Parse(pod.Resources), newResources.Value)];
            if (losses.Length > 0)
            {
                LowerMemoryLimit? memory = await MeasureAsync(pod, newResources.Value, cancellationToken);
                findings = findings.Merge(RolloutRules.CheckLostResources(subject.View, pod, losses, memory));
            }
        }

        checkedPods.UnionWith(resizedPods.Select(static pod => (pod.Uid, pod.Resources)));
        return findings;
    }

    // The template of an outdated Pod is that of its revision. The plan already names what differs between templates.
    private bool DiffersFromTemplate(ObservedPod pod)
    {
        ServerSetup? setup = subject.Change.Servers.GetValueOrDefault(pod.Name);
        JsonElement template = Parse(workload.Resources);
        return pod.LastInPlaceChange is not { IsComplete: false }
            && GetAmounts(Parse(pod.Resources))
                .Any(entry => Quantity.Parse(entry.Amount) != Quantity.Parse(FindInTemplate(entry.Field, entry.Name)));

        string? FindInTemplate(string field, string name) =>
            setup is null
                ? template.TextOrNull(field, name)
                : setup[new SetupKey(SetupKey.Resources, $"{field}.{name}")];
    }

    // The webhook of an autoscaler can give the added resources to the new Pod too.
    private async Task<JsonElement> ReadNewResourcesAsync(CancellationToken cancellationToken)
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
        return ConsulContainer.Find((newPod ?? template).GetProperty("spec")).Find("resources") ?? default;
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

    private static IEnumerable<string> FindLosses(JsonElement resources, JsonElement newResources) =>
        from entry in GetAmounts(resources)
        let unsetAmount = entry.Field == "requests" ? newResources.TextOrNull("limits", entry.Name) ?? "0" : null
        let newAmount = newResources.TextOrNull(entry.Field, entry.Name) ?? unsetAmount
        where Quantity.Parse(newAmount) is { } after && Quantity.Parse(entry.Amount) is { } before && after < before
        select $"{entry.Field}.{entry.Name} {entry.Amount} -> {newAmount}";

    private static IEnumerable<(string Field, string Name, string Amount)> GetAmounts(JsonElement resources) =>
        from field in (string[])["limits", "requests"]
        from entry in resources.Map(field)
        select (field, entry.Key, entry.Value);

    private static JsonElement Parse(string json) => JsonSerializer.Deserialize<JsonElement>(json);
}
