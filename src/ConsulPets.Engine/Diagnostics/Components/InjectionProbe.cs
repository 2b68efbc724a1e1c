using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Mesh;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Sends a Pod that asks for a sidecar as a dry run, which stores nothing in Kubernetes.</summary>
internal sealed partial class InjectionProbe(EvidenceStore store, ObservedWorkload set, ObservedComponent injector)
{
    private const int MaxWaitingNamespaces = 5;

    // Kubernetes waits ten seconds for a webhook by default.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(25);

    /// <param name="searchNamespace">
    /// Where to look for injected Pods, which show that the injector serves their namespace. Null for all namespaces.
    /// </param>
    /// <param name="waitingNamespaces">Where a Pod asks for a sidecar, and has none.</param>
    public async Task<Result<InjectionResult>> RunAsync(string? searchNamespace, IEnumerable<string> waitingNamespaces)
    {
        // With Consul Enterprise, the injector would create a namespace in Consul that no Pod uses.
        Result<InjectionResult>? first = injector.InjectorSettings is { CreatesNamespaces: true }
            ? null
            : await SendAsync(set.Namespace);
        if (first is not null && first.Shows(IsConclusive))
        {
            return first;
        }

        var search = await store.TryAsync(token => ListMeshNamespacesAsync(searchNamespace, token), Timeout);
        if (!search.TryGet(out HashSet<string>? meshNamespaces, out ObservedFailure? failure))
        {
            return new(failure);
        }

        string? namespaceName = meshNamespaces.Contains(set.Namespace)
            ? set.Namespace
            : meshNamespaces.Min(StringComparer.Ordinal);
        namespaceName ??= await FindSelectedAsync(waitingNamespaces);
        if (namespaceName is null)
        {
            string message = $"No Pod shows which namespaces {injector.Id.Name} serves.";
            return new(first?.Failure ?? new ObservedFailure(ErrorId.KubernetesNotFound, message, string.Empty));
        }

        Result<InjectionResult> dryRun =
            first is not null && namespaceName == set.Namespace ? first : await SendAsync(namespaceName);
        return dryRun.IfRead() is { } result && !IsConclusive(result)
            ? new(result with { Scope = await ReadScopeAsync(namespaceName) })
            : dryRun;
    }

    private static bool IsConclusive(InjectionResult result) => result.HasSidecar || result.WebhookError is not null;

    private async Task<string?> FindSelectedAsync(IEnumerable<string> namespaces)
    {
        InjectionScope[] scopes = await Task.WhenAll(namespaces.Take(MaxWaitingNamespaces).Select(ReadScopeAsync));
        return scopes.FirstOrDefault(static scope => scope.IsSelected)?.Namespace;
    }

    private async Task<InjectionScope> ReadScopeAsync(string namespaceName)
    {
        var reader = new WebhookReader(store.Cluster, set);
        WebhookMatch? webhook = await reader.ReadAsync(
            namespaceName,
            new Dictionary<string, string>(),
            store.StopToken
        );
        return new InjectionScope(namespaceName, injector.InjectorSettings, webhook);
    }

    private async Task<HashSet<string>> ListMeshNamespacesAsync(string? namespaceName, CancellationToken token)
    {
        IReadOnlyList<JsonElement> pods = await store.Cluster.Api.ListAsync(
            KubernetesResource.Pods,
            namespaceName,
            $"{MeshPodReader.InjectedLabel}=injected",
            "status.phase!=Succeeded,status.phase!=Failed",
            token,
            onlyMetadata: true,
            onlyFirstPage: true
        );
        var detector = new ComponentDetector(set);
        return [.. pods.Where(pod => !detector.IsInRelease(pod)).Select(KubernetesJson.Namespace)];
    }

    private Task<Result<InjectionResult>> SendAsync(string namespaceName) =>
        store.Cluster.ReadEvidenceAsync(token => DryRunAsync(namespaceName, token), store.StopToken, Timeout);

    private async Task<InjectionResult?> DryRunAsync(string namespaceName, CancellationToken token)
    {
        try
        {
            JsonObject manifest = CreatePod(namespaceName);
            return await store.Cluster.Api.DryRunCreateAsync(KubernetesResource.Pods, manifest, token) is { } pod
                ? new InjectionResult(namespaceName, pod.Annotations().ContainsKey(MeshPodReader.InjectedLabel))
                : null;
        }
        catch (ConsulPetsException exception)
            when (WebhookErrorPattern().Match(exception.Message) is { Success: true } error)
        {
            return new InjectionResult(namespaceName, HasSidecar: false, error.Value);
        }
    }

    // The Pod meets the restricted Pod Security Standard, and has the resources that a quota requires.
    private JsonObject CreatePod(string namespaceName)
    {
        string manifest = $$"""
            {
              "apiVersion": "v1",
              "kind": "Pod",
              "metadata": {
                "name": "consulpets-dry-run",
                "namespace": {{JsonSerializer.Serialize(namespaceName)}},
                "annotations": { "consul.hashicorp.com/connect-inject": "true" }
              },
              "spec": {
                "automountServiceAccountToken": true,
                "securityContext": { "runAsNonRoot": true, "seccompProfile": { "type": "RuntimeDefault" } },
                "containers": [{
                  "name": "application",
                  "image": {{JsonSerializer.Serialize(set.Image)}},
                  "resources": { "limits": { "cpu": "50m", "memory": "64Mi" } },
                  "securityContext": { "allowPrivilegeEscalation": false, "capabilities": { "drop": ["ALL"] } }
                }]
              }
            }
            """;
        return JsonNode.Parse(manifest)!.AsObject();
    }

    [GeneratedRegex(@"(failed calling|admission) webhook \S*consul\.hashicorp\.com.*", RegexOptions.CultureInvariant)]
    private static partial Regex WebhookErrorPattern();
}
