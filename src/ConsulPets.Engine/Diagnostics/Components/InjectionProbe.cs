using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Mesh;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Sends a Pod that asks for a sidecar as a dry run, which stores nothing.</summary>
/// <param name="injector">The name of the injector's Deployment.</param>
internal sealed partial class InjectionProbe(ClusterConnection cluster, ObservedWorkload set, string injector)
{
    // Kubernetes waits ten seconds for a webhook by default.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(25);

    /// <param name="searchNamespace">
    /// Where to look for injected Pods, which show that the injector serves their namespace. Null for all namespaces.
    /// </param>
    public async Task<Reading<InjectionResult>> RunAsync(string? searchNamespace, CancellationToken cancellationToken)
    {
        Reading<InjectionResult> reading = await SendAsync(set.Namespace, cancellationToken);
        if (reading.Shows(static result => result.HasSidecar || result.WebhookError is not null))
        {
            return reading;
        }

        Reading<HashSet<string>> search = await cluster.ReadEvidenceAsync(
            token => ListMeshNamespacesAsync(searchNamespace, token),
            cancellationToken,
            Timeout
        );
        if (!search.TryGet(out HashSet<string>? meshNamespaces, out ObservedFailure? failure))
        {
            return new(failure);
        }

        if (meshNamespaces.Contains(set.Namespace))
        {
            return reading;
        }

        if (meshNamespaces.Min(StringComparer.Ordinal) is { } meshNamespace)
        {
            return await SendAsync(meshNamespace, cancellationToken);
        }

        string message =
            $"A new Pod in '{set.Namespace}' gets no sidecar, but no other Pod shows that {injector} "
            + "serves this namespace.";
        return new(reading.Failure ?? new ObservedFailure(ErrorId.KubernetesNotFound, message, string.Empty));
    }

    private async Task<HashSet<string>?> ListMeshNamespacesAsync(
        string? namespaceName,
        CancellationToken cancellationToken
    )
    {
        var namespaces = new HashSet<string>();
        var detector = new ComponentDetector(set);
        await cluster.Api.ForEachAsync(
            KubernetesResource.Pods,
            namespaceName,
            $"{MeshPodReader.InjectedLabel}=injected",
            "status.phase!=Succeeded,status.phase!=Failed",
            onlyMetadata: true,
            Add,
            cancellationToken,
            onlyFirstPage: true
        );
        return namespaces;

        void Add(JsonElement pod)
        {
            if (!detector.IsInRelease(pod))
            {
                namespaces.Add(pod.Namespace());
            }
        }
    }

    private Task<Reading<InjectionResult>> SendAsync(string namespaceName, CancellationToken cancellationToken) =>
        cluster.ReadEvidenceAsync(token => DryRunAsync(namespaceName, token), cancellationToken, Timeout);

    private async Task<InjectionResult?> DryRunAsync(string namespaceName, CancellationToken cancellationToken)
    {
        try
        {
            if (
                await cluster.Api.DryRunCreateAsync(
                    KubernetesResource.Pods,
                    CreatePod(namespaceName),
                    cancellationToken
                )
                is not { } pod
            )
            {
                return null;
            }

            return new InjectionResult(namespaceName, pod.Annotations().ContainsKey(MeshPodReader.InjectedLabel));
        }
        catch (ConsulPetsException exception) when (WebhookErrorPattern().IsMatch(exception.Message))
        {
            return new InjectionResult(
                namespaceName,
                HasSidecar: false,
                WebhookErrorPattern().Match(exception.Message).Value
            );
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

    [GeneratedRegex(@"failed calling webhook \S*consul\.hashicorp\.com.*", RegexOptions.CultureInvariant)]
    private static partial Regex WebhookErrorPattern();
}
