using System.Text.Json;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads the service of -From, and the intentions that it needs for a destination.</summary>
internal sealed class SourceReader(ServiceReads reads, string destination)
{
    public async Task<ObservedSource> ReadAsync(ServiceSource source)
    {
        if (source.Peer is { } peer)
        {
            Result<string[]> consumers = await reads.ReadConsulAsync(
                "config/exported-services/default",
                "mesh:read",
                ParseConsumers
            );
            return new PeerSource(source, await reads.ReadPeeringStateAsync(peer), consumers);
        }

        Result<CatalogInstance[]> instances = await reads.ReadVisibleInstancesAsync(source.Name, meshOnly: false);
        Result<CatalogInstance[]> proxies = await reads.ReadVisibleInstancesAsync(
            source.Name,
            meshOnly: true,
            "&merge-central-config"
        );
        string name = instances.IfRead() is [{ Service: { } registeredName }, ..] ? registeredName : source.Name;
        return new LocalSource(new ServiceSource(name), instances, proxies);
    }

    public async Task<SourceAccess> ReadAccessAsync(ObservedSource source, ServiceRouting routing)
    {
        HashSet<string> names = [.. ServiceRouting.GetDestinations(destination, routing.Routes.IfRead() ?? [])];
        CatalogInstance[] proxies = (source as LocalSource)?.Proxies.IfRead() ?? [];
        if (proxies.Any(proxy => proxy.DialsTransparently(destination)))
        {
            names.Add(destination);
        }

        Result<Dictionary<string, Intention[]>> intentions = await reads.Store.TryAsync(cancellationToken =>
            ReadIntentionsAsync(names, cancellationToken)
        );

        // Newer servers refuse this request if the mesh is off.
        Result<AccessSettings> settings = await reads.Settings;
        bool isUnsupported = intentions.IfRead() is null && settings.IfRead() is { HasMesh: false };
        return new SourceAccess(source, isUnsupported ? null : intentions);
    }

    private string[] ParseConsumers(JsonElement entry) =>
        [
            .. entry
                .Items("Services")
                .Where(export => export.Text("Name") == destination || export.Text("Name") == "*")
                .SelectMany(static export => export.Items("Consumers"))
                .Select(static consumer => consumer.Text("Peer")),
        ];

    private async Task<Dictionary<string, Intention[]>> ReadIntentionsAsync(
        HashSet<string> names,
        CancellationToken cancellationToken
    )
    {
        var intentions = new Dictionary<string, Intention[]>();
        foreach (string name in names)
        {
            string path = $"connect/intentions/match?by=destination&name={Uri.EscapeDataString(name)}";
            JsonElement matches = await reads.Agent.LookUpAsync(path, "intention:read", cancellationToken);
            intentions[name] = [.. matches.Items(name).Where(CanApply).Select(ServiceJson.ParseIntention)];
        }

        return intentions;

        // The namespace of a caller in a peer is unknown.
        static bool CanApply(JsonElement rule) =>
            rule.TextOrNull("SourcePeer") is not null
            || !ServiceJson.NamesOtherNamespace(rule, "SourceNS", "SourcePartition");
    }
}
