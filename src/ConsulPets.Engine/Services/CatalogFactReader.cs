using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Describes the registration of a Pod, its intentions, and the services that it calls.</summary>
internal sealed class CatalogFactReader(EvidenceStore page, ServiceReads reads, ServicePod pod)
{
    private const int MaxServices = 5;
    private const int MaxGateways = 2;
    private const int MaxListedInstances = 8;

    private readonly List<Fact> facts = [];
    private readonly List<CatalogInstance> gateways = [];

    /// <summary>One Pod of each gateway that serves the Pod's service, or a service that it calls.</summary>
    public List<ServicePod> GatewayPods { get; } = [];

    public async Task<IReadOnlyList<Fact>> ReadAsync()
    {
        string name = pod.ServiceName;
        CatalogInstance[] instances = await ReadInstancesAsync(name);
        CatalogInstance[] ownInstances = [.. instances.Where(pod.Owns)];
        Add("Registration", $"{name}: {Summarize(instances)}, {ownInstances.Length} of this Pod");
        foreach (CatalogInstance instance in ownInstances)
        {
            Add("Registration", Describe(instance));
        }

        ListIfFew("Registration", [.. instances.Except(ownInstances)]);
        Intention[] outgoing = await ReadIntentionsAsync("source", name);
        await ReadIntentionsAsync("destination", name);
        IEnumerable<string> upstreams = ownInstances
            .SelectMany(static instance => instance.Upstreams)
            .Select(static upstream => upstream.Target.Service)
            .Union(outgoing.Select(static intention => intention.Destination))
            .Except(["*", name]);
        foreach (string upstream in upstreams.Take(MaxServices))
        {
            CatalogInstance[] upstreamInstances = await ReadInstancesAsync(upstream);
            Add("Services that it calls", $"{upstream}: {Summarize(upstreamInstances)}");
            ListIfFew("Services that it calls", upstreamInstances);
        }

        await page.TryPartAsync("Ingress gateways", async token =>
        {
            JsonElement list = await LookUpAsync($"health/ingress/{Uri.EscapeDataString(name)}", token);
            gateways.AddRange(ServiceJson.ParseInstances(list, null));
        });
        await ReadGatewayPodsAsync();
        return facts;
    }

    // The output of a script or of an HTTP response is that of the application.
    private static string Describe(CatalogInstance instance)
    {
        IEnumerable<string> checks = instance.Checks.Select(static check =>
        {
            bool hasOwnOutput = check.Type is "tcp" or "alias" or "kubernetes-readiness" || check.Id == "serfHealth";
            string? output = hasOwnOutput && !check.IsPassing ? $" ({check.Output})" : null;
            return $"check '{check.Name}' {check.Status}{output}";
        });
        string?[] parts =
        [
            $"{instance.Service} at {NetworkAddress.Join(instance.Address, instance.Port)} on the node {instance.Node}",
            instance.IsTransparent ? "transparent" : null,
            .. instance.Upstreams.Select(static upstream => $"upstream {upstream.Target} on port {upstream.Port}"),
            .. checks,
        ];
        return string.Join(", ", parts.OfType<string>());
    }

    private static string DescribeOrigin(CatalogInstance instance) =>
        instance switch
        {
            { SyncOrigin: { } origin } => $"by catalog sync from the namespace {origin.Namespace}",
            { KubernetesService: { } service } =>
                $"by the injector for {instance.Pod?.FullName} of the Service {service}",
            _ => $"through the API on the node {instance.Node}",
        };

    private static string Summarize(CatalogInstance[] instances)
    {
        IEnumerable<string> kinds = instances
            .GroupBy(static instance => instance.Kind.Length == 0 ? "instances" : $"{instance.Kind} {instance.Service}")
            .Select(static kind => $"{kind.Count(static item => item.IsPassing)}/{kind.Count()} {kind.Key} passing");
        return string.Join(", ", kinds.DefaultIfEmpty("no instance is visible"));
    }

    private async Task<CatalogInstance[]> ReadInstancesAsync(string service)
    {
        var instances = new List<CatalogInstance>();
        foreach (bool meshOnly in (bool[])[false, true])
        {
            Result<CatalogInstance[]> result = await reads.ReadVisibleInstancesAsync(service, meshOnly);
            instances.AddRange(result.IfRead() ?? []);
            if (result.Failure is { } failure)
            {
                page.AddUnread($"Instances of {service}", failure.Message);
            }
        }

        gateways.AddRange(instances.Where(static instance => instance.IsGateway));
        return [.. instances.DistinctBy(static instance => (instance.Node, instance.Id))];
    }

    private async Task<Intention[]> ReadIntentionsAsync(string side, string service)
    {
        Intention[] intentions = [];
        await page.TryPartAsync("Intentions", async token =>
        {
            string path = $"connect/intentions/match?by={side}&name={Uri.EscapeDataString(service)}";
            JsonElement matches = await LookUpAsync(path, token);
            intentions = [.. matches.Items(service).Select(ServiceJson.ParseIntention)];
            IEnumerable<string> lines = Fact.Wrap(intentions.Select(Describe)).DefaultIfEmpty("none");
            foreach (string line in lines)
            {
                Add($"Intentions with {service} as {side}", line);
            }
        });
        return intentions;
    }

    private static string Describe(Intention intention)
    {
        IEnumerable<string> rules = intention
            .Permissions.Select(static rule => $"{(rule.Allows ? "allow" : "deny")} {rule.Requests}")
            .DefaultIfEmpty(intention.Allows ? "allow" : "deny");
        string? peer = intention.Peer is null ? null : $"{intention.Peer}/";
        return $"{peer}{intention.Source}->{intention.Destination}({string.Join(", ", rules)})";
    }

    private async Task ReadGatewayPodsAsync()
    {
        IEnumerable<CatalogInstance> examples = gateways
            .Where(gateway => gateway.Pod is not null && !pod.Owns(gateway))
            .DistinctBy(static gateway => gateway.Service)
            .Take(MaxGateways);
        foreach (CatalogInstance gateway in examples)
        {
            IReadOnlyList<JsonElement> pods = await page.ListPartAsync(
                KubernetesResource.Pods,
                gateway.Pod!.Namespace,
                fields: $"metadata.name={gateway.Pod.Name}"
            );
            GatewayPods.AddRange(pods.Select(json => new ServicePodReader(reads.Set).Read(json, null)));
        }
    }

    private Task<JsonElement> LookUpAsync(string path, CancellationToken cancellationToken) =>
        reads.Agent.LookUpAsync(path, "service:read", cancellationToken);

    // A sidecar has the origin of its service.
    private void ListIfFew(string subject, CatalogInstance[] instances)
    {
        CatalogInstance[] applications = [.. instances.Where(static instance => instance.SidecarOf is null)];
        foreach (CatalogInstance instance in applications.Length <= MaxListedInstances ? applications : [])
        {
            string address = NetworkAddress.Join(instance.Address, instance.Port);
            string health = instance.IsPassing ? "passing" : "not passing";
            Add(subject, $"{instance.Service} at {address}, {health}, registered {DescribeOrigin(instance)}");
        }
    }

    private void Add(string subject, string text) =>
        facts.Add(new Fact(PageSection.Application, subject, text, FactPriority.High));
}
