using System.Text.Json;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Mesh;

/// <summary>Reads whether the webhook of the injector selects a Pod.</summary>
internal sealed class WebhookReader(ClusterConnection cluster, ObservedWorkload set)
{
    private static readonly KubernetesResource Configurations = new(
        "admissionregistration.k8s.io",
        "v1",
        "mutatingwebhookconfigurations",
        "MutatingWebhookConfiguration",
        IsNamespaced: false
    );

    /// <summary>Returns null if the webhook or the namespace cannot be read.</summary>
    public Task<WebhookMatch?> ReadAsync(
        string namespaceName,
        IReadOnlyDictionary<string, string> podLabels,
        CancellationToken cancellationToken
    ) => cluster.ReadOptionalAsync(token => MatchAsync(namespaceName, podLabels, token), cancellationToken);

    private async Task<WebhookMatch?> MatchAsync(
        string namespaceName,
        IReadOnlyDictionary<string, string> podLabels,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> configurations = await cluster.Api.ListAsync(
            Configurations,
            null,
            "component=connect-injector",
            null,
            cancellationToken
        );
        if (
            configurations.SelectMany(static item => item.Items("webhooks")).Where(InjectsPods).ToArray()
            is not [var webhook]
        )
        {
            return null;
        }

        JsonElement? namespaceObject = await cluster.Api.FindAsync(
            KubernetesResource.Namespaces,
            null,
            namespaceName,
            cancellationToken
        );
        if (namespaceObject is null)
        {
            return null;
        }

        return new WebhookMatch(
            SelectsNamespace: Selects("namespaceSelector", namespaceObject.Value.Labels()),
            SelectsPod: Selects("objectSelector", podLabels),
            IgnoresFailures: webhook.Text("failurePolicy") == "Ignore"
        );

        bool Selects(string field, IReadOnlyDictionary<string, string> labels) =>
            webhook.Find(field) is not { } selector || PlacementReader.ParseSelector(selector).Matches(labels);
    }

    private bool InjectsPods(JsonElement webhook) =>
        webhook.Text("clientConfig", "service", "namespace") == set.Namespace
        && webhook.Text("clientConfig", "service", "path") == "/mutate";
}
