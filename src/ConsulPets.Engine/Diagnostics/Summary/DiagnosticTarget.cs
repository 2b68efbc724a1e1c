using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>The servers that a page describes: a pet set, or Consul in a Deployment or another workload.</summary>
/// <param name="Json">The workload, or what its Pods show of it. Undefined if it cannot be read.</param>
/// <param name="Workload">Unless it is a pet set, only its name, its labels, and its selector have a meaning.</param>
internal sealed record DiagnosticTarget(WorkloadId Servers, JsonElement Json, ObservedWorkload Workload, bool IsPetSet)
{
    /// <summary>Whether the servers do not exist. <see cref="Json"/> is then from Helm's manifest.</summary>
    public bool IsOnlyRelease { get; init; }

    /// <param name="pod">A Pod of the servers, or their template.</param>
    public InstalledPod ReadServer(JsonElement pod, DateTimeOffset now) =>
        IsPetSet || NamesConsul(pod)
            ? InstalledPod.FromServer(pod, now)
            : InstalledPod.FromOther(pod, new ComponentDetector(Workload), now);

    public static async Task<DiagnosticTarget> FromPetSetAsync(EvidenceStore store, ObservedWorkload set)
    {
        JsonElement json = await store.ReadPartAsync($"{set.Kind} {set.Name}", token =>
            store.GetWorkloadAsync(set, token)
        );
        return new DiagnosticTarget(new WorkloadId($"{set.Kind}", set.Namespace, set.Name), json, set, IsPetSet: true);
    }

    /// <summary>Returns a workload that runs Consul and is not a pet set. Null if there is none.</summary>
    /// <param name="name">Null for the only one that runs servers.</param>
    public static async Task<DiagnosticTarget?> FindUnmanagedAsync(
        EvidenceStore store,
        string namespaceName,
        string? name
    )
    {
        // The module's roles cannot list Deployments, but a Pod names its owner.
        var stateReader = new PodStateReader(store.Now);
        var deployments = (await store.ListPartAsync(KubernetesResource.Deployments, namespaceName)).Select(item =>
            (Id: new WorkloadId("Deployment", namespaceName, item.Name()), Json: item)
        );
        var owners = (await store.ListPartAsync(KubernetesResource.Pods, namespaceName))
            .Select(pod => (Id: stateReader.Read(pod).Owner, Pod: pod))
            .Select(static owner => (owner.Id, Json: CreateWorkload(owner.Id, owner.Pod)));
        var matches = deployments
            .UnionBy(owners, static workload => workload.Id)
            .Where(workload => name is null ? RunsServers(workload.Json) : workload.Id.Name == name)
            .Where(static workload =>
                ConsulRoles.Detect(workload.Json, PetSetKind.StatefulSet, []) >= ConsulRole.Client
            )
            .ToArray();
        if (matches is not [var (id, json)])
        {
            return null;
        }

        ObservedWorkload workload = WorkloadReader.ParseWorkload(json, PetSetKind.StatefulSet);
        return new DiagnosticTarget(id, json, workload, IsPetSet: false);
    }

    // Labels, ports, and paths are only hints, which an application can have too.
    private static bool NamesConsul(JsonElement pod)
    {
        JsonElement container = ConsulContainer.Find(pod.GetProperty("spec"));
        return ConsulDetector.IsNamedConsul(container)
            || ConsulDetector.IsServer(container)
            || ComponentDetector.FindAgents(pod).Any();
    }

    private static bool RunsServers(JsonElement workload) =>
        ConsulRoles.Detect(workload, PetSetKind.StatefulSet, []) == ConsulRole.Server
        || ConsulDetector.IsDevelopment(ConsulContainer.Find(workload.PodSpec()));

    private static JsonElement CreateWorkload(WorkloadId id, JsonElement pod) =>
        JsonSerializer.SerializeToElement(
            new { metadata = new { name = id.Name, @namespace = id.Namespace }, spec = new { template = pod } }
        );
}
