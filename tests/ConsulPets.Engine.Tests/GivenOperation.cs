using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Tests;

/// <summary>Requests and stored states of operations on three servers.</summary>
internal static class GivenOperation
{
    public static OperationRequest Request(OperationKind kind) => new() { Kind = kind, RunId = "run" };

    public static OperationState State(OperationKind kind, string hash, int partition = 0) =>
        new()
        {
            Kind = kind,
            Run = "run",
            WrittenShape = new WorkloadShape(3, partition, false, hash),
        };

    public static JsonObject Annotations(OperationState state) =>
        new() { [OperationAnnotation.Name] = OperationAnnotation.Write(state) };

    public static string TemplateHash(FakePetSet set) =>
        OperationAnnotation.ComputeHash(JsonSerializer.SerializeToElement(set.Workload["spec"]!["template"]));

    /// <summary>
    /// Stores an interrupted rollout of the current template, and returns the request that continues it.
    /// </summary>
    public static OperationRequest Interrupted(FakePetSet set, OperationKind kind, int partition = 0)
    {
        string hash = TemplateHash(set);
        string[] servers = ["consul-0", "consul-1", "consul-2"];
        OperationState state = State(kind, hash, partition) with
        {
            Run = "first",
            TemplateHash = hash,
            FromReplicas = 3,
            TargetReplicas = 3,
            MustServe = servers,
            WritableEndpoints = servers.ToDictionary(
                static server => server,
                static IReadOnlyList<string> (_) => ["/v1/kv"]
            ),
        };
        set.Change(workload =>
        {
            workload["status"]!["observedGeneration"] = workload["metadata"]!["generation"]!.DeepClone();
            workload["metadata"]!["annotations"] = Annotations(state);
        });
        return Request(kind) with { RunId = "second", TemplateHash = hash };
    }
}
