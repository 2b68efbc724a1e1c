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
        IEnumerable<JsonElement> templates = pods.Where(pod =>
                pod.State.Owner == installation.Servers || detector.IsInRelease(pod.Json)
            )
            .Select(static pod => JsonSerializer.SerializeToElement(new { spec = new { template = pod.Json } }))
            .Append(installation.Workloads[0].Json);
        IEnumerable<string> names = templates
            .SelectMany(static template => new TemplateReferences(template).Secrets)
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
        try
        {
            JsonElement secret = await store.Cluster.Api.FindAsync(
                KubernetesResource.Secrets,
                namespaceName,
                name,
                store.StopToken
            ) ?? default;
            IEnumerable<string> entries = secret.Map("data").Keys.Where(static entry => entry != "namespace");
            return [.. entries.Select(entry => SecretData.FindEntry(secret, entry) ?? string.Empty)];
        }
        catch (ConsulPetsException exception)
        {
            store.Cluster.OnVerbose?.Invoke(
                $"Cannot read the Secret '{name}', so its values are hidden only where their names or "
                    + $"formats show that they are secret. {exception.Message}"
            );
            return [];
        }
    }
}
