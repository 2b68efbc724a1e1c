using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Finds the Services that applications use, and tries them with an <see cref="ApplicationPod"/>.</summary>
internal sealed class ApplicationTrial(ClusterConnection cluster, PetSetObservation set)
{
    private readonly ObservedWorkload workload = set.Workload;

    public Task<Fact<ObservedApplications>> RunAsync(CancellationToken cancellationToken) =>
        ClusterConnection.ReadAsync(
            async token => ApplicationsCheck.Pointless(set) is null ? await TryAsync(token) : null,
            null,
            cancellationToken
        );

    private async Task<ObservedApplications> TryAsync(CancellationToken cancellationToken)
    {
        JsonElement template = (await cluster.GetAsync(workload, cancellationToken)).Template();
        string[] known = KnownServices();
        var seen = new ObservedApplications(await ServiceLister.ReadAsync(cluster, workload, cancellationToken))
        {
            Published = known.FirstOrDefault(),
        };

        // Applications of a set from this module use only the client Service, and not the headless one.
        ListedService[] used =
        [
            .. seen.Services.Where(service =>
                !(ExpectedObjects.IsFromParameters(workload) && service.Name == workload.Name)
            ),
        ];
        IReadOnlyList<Entrance> entrances = Entrances.Of(set, used, known);
        if (entrances.Count == 0)
        {
            return seen;
        }

        // The check takes no Lease, so its Pod needs a name of its own.
        cluster.OnWaiting?.Invoke("connecting as an application");
        string name = $"{workload.Name}-app-{RandomNumberGenerator.GetHexString(5, lowercase: true)}";
        JsonObject pod = ApplicationPod.Build(
            set,
            name,
            template,
            entrances,
            await UserRange.IsAssignedAsync(cluster, workload.Namespace, cancellationToken)
        );
        ShortPodResult result = await new ShortPod(cluster).RunAsync(pod, cancellationToken);
        if (result.ExitCode != 0 || ApplicationPod.Results(result.Output, entrances) is not { } results)
        {
            return seen with
            {
                Obstacle = result.ExitCode is null ? result.Output : $"its Pod failed: {LogEnd.Quote(result.Output)}",
            };
        }

        bool isBlocked = results.Any(static one =>
            one.Outcome is EntranceOutcome.NotResolved or EntranceOutcome.NotConnected
        );
        return seen with { Results = results, Policies = isBlocked ? await PoliciesAsync(cancellationToken) : [] };
    }

    // The first one must exist. The values of the chart can turn off the others.
    private string[] KnownServices()
    {
        if (ExpectedObjects.IsFromParameters(workload))
        {
            return [PetSetManifest.ClientServiceName(workload.Name)];
        }

        bool isOfChart = workload.IsOfChart && workload.Name.EndsWith("-server", StringComparison.Ordinal);
        return isOfChart
            ? [workload.Name, $"{workload.Name[..^"server".Length]}ui", $"{workload.Name[..^"server".Length]}dns"]
            : [];
    }

    // A policy with expressions counts as a match.
    private async Task<string[]> PoliciesAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement>? policies = await cluster.ReadOptionalAsync(
            timeoutToken =>
                cluster.Api.ListAsync(KubernetesResource.NetworkPolicies, workload.Namespace, null, null, timeoutToken),
            cancellationToken
        );
        return
        [
            .. (policies ?? [])
                .Where(policy =>
                    ServiceLister.Matches(policy.Map("spec", "podSelector", "matchLabels"), workload.TemplateLabels)
                )
                .Select(static policy => policy.Name()),
        ];
    }
}
