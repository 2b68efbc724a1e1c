using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// Finds the set behind the addresses that a new set joins. It asks only Kubernetes, so no token reaches that set.
/// </summary>
internal sealed class JoinedSetReader(ClusterConnection cluster, PetSetSpecification specification)
{
    /// <returns>Null if no address names the Service of a set that the account can read.</returns>
    public async Task<JoinedSet?> FindAsync(CancellationToken cancellationToken)
    {
        IEnumerable<(string Namespace, string Name)> services = NewServerConfiguration
            .GetJoinAddresses(specification)
            .Where(static address => !address.Contains('=', StringComparison.Ordinal))
            .Select(FindService)
            .OfType<(string, string)>()
            .Where(service => service != (specification.Namespace, specification.Name))
            .Distinct();
        foreach ((string namespaceName, string name) in services)
        {
            JoinedSet? set = await cluster.ReadOptionalAsync(
                deadline => FindAsync(namespaceName, name, deadline),
                cancellationToken
            );
            if (set is not null)
            {
                return set;
            }
        }

        return null;
    }

    // A name has the form [pod.]service[.namespace[.svc[.domain]]].
    private (string, string)? FindService(string address)
    {
        string[] labels = address.Split(':')[0].Split('.');
        bool namesPod = labels.Length > 1 && PodNaming.ParseOrdinal(labels[0], labels[1]) is not null;
        return (namesPod ? labels[1..] : labels) switch
        {
            [var name] => (specification.Namespace, name),
            [var name, var namespaceName] => (namespaceName, name),
            [var name, var namespaceName, "svc", ..] => (namespaceName, name),
            _ => null,
        };
    }

    private async Task<JoinedSet?> FindAsync(string namespaceName, string name, CancellationToken cancellationToken)
    {
        IReadOnlyList<ObservedWorkload> sets = await cluster.Observer.FindWorkloadsAsync(
            namespaceName,
            name,
            cancellationToken
        );
        if (sets is not [var workload, ..])
        {
            return null;
        }

        JsonElement json = await cluster.GetAsync(workload, cancellationToken);
        TemplateSources sources = await TemplateSources.ReadAsync(cluster, json, cancellationToken);
        IEnumerable<JsonObject> files = sources
            .ListMountedEntries()
            .Select(static entry => ServerConfigText.ParseOrNull(entry.Text))
            .OfType<JsonObject>();

        // The chart passes its key in a variable. The Secret of an own set is among the files, and can lack a key.
        bool hasKeyVariable = !workload.IsCreatedByModule && workload.Credentials.GossipKey is not null;
        var settings = PeerSettings.Parse(TemplateSetup.Flatten(files), hasKeyVariable);
        bool areSettingsComplete = ExpectedObjects.IsFromParameters(workload) && sources.UnreadFiles.Count == 0;
        return new JoinedSet(workload.FullName, settings, areSettingsComplete);
    }
}
