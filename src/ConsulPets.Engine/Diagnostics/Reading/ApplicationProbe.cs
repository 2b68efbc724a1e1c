using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Finds the Services that applications use, and tries them with an <see cref="ApplicationPod"/>.</summary>
internal sealed class ApplicationProbe(EvidenceStore store, PetSetObservation set)
{
    private readonly ObservedWorkload workload = set.Workload;

    public Task<Result<ObservedApplications>> RunAsync(CancellationToken cancellationToken) =>
        TolerantRead.RunAsync(async () =>
            ApplicationsCheck.FindReasonToSkip(set) is null ? await ProbeAsync(cancellationToken) : null
        );

    private async Task<ObservedApplications> ProbeAsync(CancellationToken cancellationToken)
    {
        JsonElement template = (await store.Cluster.GetAsync(workload, cancellationToken)).Template();
        string[] expectedNames = GetExpectedServiceNames();
        IReadOnlyList<ListedService> services = await ServiceLister.ReadAsync(store, workload, cancellationToken);
        var applications = new ObservedApplications(services) { PublishedService = expectedNames.FirstOrDefault() };

        // Applications of a set from this module use only the client Service, and not the headless one.
        string? headlessName = ExpectedObjects.IsFromParameters(workload) ? workload.Name : null;
        ListedService[] clientServices = [.. services.Where(service => service.Name != headlessName)];
        IReadOnlyList<ClientEndpoint> ports = ClientEndpoints.Find(set, clientServices, expectedNames);
        if (ports.Count == 0)
        {
            return applications;
        }

        store.Cluster.OnWaiting?.Invoke("connecting as an application");
        JsonObject pod = ApplicationPod.Build(set, template, ports);
        TemporaryPodResult result = await ApplicationPod.RunAsync(store, pod, template);
        IReadOnlyList<EndpointResult>? results = result.ExitCode is 0
            ? ApplicationPod.ParseResults(result.Output, ports)
            : null;
        if (results is null)
        {
            return applications with
            {
                Obstacle = result.ExitCode is null ? result.Output : $"its Pod failed: {LogTail.Quote(result.Output)}",
            };
        }

        bool isBlocked = results.Any(static portResult =>
            portResult.Outcome is EndpointOutcome.NotResolved or EndpointOutcome.NotConnected
        );
        JsonElement[] policies = isBlocked ? await ServiceLister.FindPoliciesAsync(store, workload) : [];
        return applications with { Results = results, Policies = [.. policies.Select(static policy => policy.Name())] };
    }

    // The first one must exist. The values of the chart can turn off the others.
    private string[] GetExpectedServiceNames()
    {
        if (ExpectedObjects.IsFromParameters(workload))
        {
            return [ServiceSelectors.GetClientServiceName(workload.Name)];
        }

        bool isFromChart = workload.IsFromChart && workload.Name.EndsWith("-server", StringComparison.Ordinal);
        if (!isFromChart)
        {
            return [];
        }

        string prefix = workload.Name[..^"server".Length];
        return [workload.Name, $"{prefix}ui", $"{prefix}dns"];
    }
}
