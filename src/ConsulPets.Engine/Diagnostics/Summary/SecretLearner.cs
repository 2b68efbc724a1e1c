using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Finds the secrets that a log or a message can repeat without their names.</summary>
internal sealed class SecretLearner(EvidenceStore store, SecretFilter filter)
{
    private const int MaxPodsPerWorkload = 7;

    /// <summary>Reads the Secrets of the servers and of their release, but not those of an application.</summary>
    public async Task LearnAsync(Installation installation, ObservedWorkload set)
    {
        InstalledPod[] pods =
        [
            .. installation.Workloads.SelectMany(static workload =>
                workload.Pods.Take(MaxPodsPerWorkload).Union(workload.SelectExamples(MaxPodsPerWorkload))
            ),
        ];
        Array.ForEach(pods, Learn);
        IEnumerable<JsonElement> workloads = installation.Workloads.Select(static workload => workload.Json);
        foreach (JsonElement item in installation.ServerConfigMaps.Concat(workloads))
        {
            Learn(item);
        }

        // During an update, Pods refer to other objects than the template.
        var detector = new ComponentDetector(set);
        IEnumerable<string> names = pods.Where(pod =>
                pod.State.Owner == installation.Workloads[0].Id || detector.IsInRelease(pod.Json)
            )
            .SelectMany(static pod => pod.References.Secrets)
            .Concat(new TemplateReferences(installation.Workloads[0].Json).Secrets)
            .Append(set.Credentials.Token?.Name)
            .OfType<string>();
        string[][] secrets = await Task.WhenAll(names.Distinct().Select(name => ReadSecretAsync(set.Namespace, name)));
        foreach (string entry in secrets.SelectMany(static entries => entries))
        {
            filter.AddSecret(entry);
        }
    }

    public void Learn(InstalledPod pod)
    {
        Learn(pod.Json);
        IEnumerable<Setting> options = pod.ConsulContainers.SelectMany(CommandLines.Read);
        filter.Learn(options);
    }

    private void Learn(JsonElement item)
    {
        if (item.ValueKind == JsonValueKind.Object)
        {
            filter.Learn(JsonNode.Parse(item.GetRawText()));
        }
    }

    // The Secret of a ServiceAccount also contains the name of the namespace.
    private async Task<string[]> ReadSecretAsync(string namespaceName, string name)
    {
        JsonElement secret = await store.ReadPartAsync("Secrets (to hide their values)", token =>
            store.FindObjectAsync(KubernetesResource.Secrets, namespaceName, name, token)
        ) ?? default;
        IEnumerable<string> entries = secret.Map("data").Keys.Where(static entry => entry != "namespace");
        return [.. entries.Select(entry => SecretData.FindEntry(secret, entry) ?? string.Empty)];
    }
}
