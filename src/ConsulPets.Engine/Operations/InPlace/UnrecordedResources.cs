using System.Text.Json;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Finds a Pod that a killed command has given new resources without recording it. Only the current template shows
/// that, so the record must come before another template replaces it. Otherwise, an undo would regard the Pod as
/// unchanged.
/// </summary>
internal sealed class UnrecordedResources(ClusterConnection cluster, PetSetObservation set)
{
    /// <returns>The Pods that have their record now.</returns>
    public async Task<IReadOnlyList<ObservedPod>> RecordAsync(string runId, CancellationToken cancellationToken)
    {
        ObservedWorkload workload = set.Workload;
        ObservedPod[] candidates =
        [
            .. set.Pods.Where(pod =>
                pod.ResourcesChanged is not null
                && pod.Revision != InPlaceChange.Revision
                && pod.Revision != workload.UpdateRevision
            ),
        ];
        if (workload.Kind != PetSetKind.StatefulSet || candidates.Length == 0)
        {
            return [];
        }

        JsonElement currentTemplate = (await cluster.GetAsync(workload, cancellationToken)).Template();
        IReadOnlyList<JsonElement> revisions = await new ServerConfigMaps(cluster.Api).ReadRevisionsAsync(
            workload,
            cancellationToken
        );
        IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
            KubernetesResource.Pods,
            workload.Namespace,
            workload.Selector,
            null,
            cancellationToken
        );
        ObservedPod[] resizedPods =
        [
            .. from pod in candidates
            join json in pods on pod.Uid equals json.Uid()
            join revision in revisions on pod.Revision equals TemplatePreparer.ParseRevision(revision).PodRevision
            where
                new PodComparison(
                    json,
                    revision.GetProperty("data").Template(),
                    currentTemplate,
                    null
                ).HasNewResources()
            select pod,
        ];
        var recordedPods = new List<ObservedPod>();
        foreach (ObservedPod pod in resizedPods)
        {
            var writer = new InPlaceWriter(cluster, workload, pod, new PodChange(new ServerUpdate([])));
            try
            {
                await writer.RecordResourcesAsync(runId, cancellationToken);
                recordedPods.Add(pod);
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.AdmissionWouldRestart)
            {
                cluster.OnWarning?.Invoke(
                    $"{pod.Name} keeps the resources of an interrupted update until it gets a new Pod. "
                        + $"{exception.Message}"
                );
            }
        }

        return recordedPods;
    }
}
