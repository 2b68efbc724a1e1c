using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Reads the license with which a server of Consul Enterprise would start.</summary>
internal sealed class LicenseReader(ClusterConnection cluster, RolloutContext subject)
{
    // Earlier versions keep the license in Raft, and start without one.
    private static readonly Version LicenseRequiredSince = new(1, 10);

    private readonly PetSetObservation set = subject.View.Set;

    /// <returns>
    /// Null if there is none, if it cannot be read, or if the servers would start with another one than they have.
    /// </returns>
    public async Task<ObservedLicense?> ReadAsync(CancellationToken cancellationToken)
    {
        if (set.Consul is null || !set.Consul.Members.Any(NeedsLicenseToStart))
        {
            return null;
        }

        if (
            await cluster.TryAsync("cannot read the license", () =>
                cluster.Agent(set).FindLicenseAsync(cancellationToken)
            )
            is not { } dates
        )
        {
            return null;
        }

        var license = new ObservedLicense(dates.Expires, dates.Terminates);
        if (await FindSecretAsync(cancellationToken) is not { } secret)
        {
            return license;
        }

        DateTimeOffset? changedAt = secret.Items("metadata", "managedFields").Max(static entry => entry.Time("time"))
            ?? secret.Created();
        bool isRenewed =
            set.Pods.Any(pod => HasStartedBefore(pod, changedAt))
            || subject.Change.Differences.Any(difference => difference.After == secret.Name());
        return isRenewed ? null : license with { Secret = secret.Name() };
    }

    private static bool NeedsLicenseToStart(ObservedMember member)
    {
        if (!member.IsServer || !member.IsEnterprise)
        {
            return false;
        }

        Version? version = ConsulBuild.Parse(member.Build)?.Number;
        return version is not null && version >= LicenseRequiredSince;
    }

    private static bool HasStartedBefore(ObservedPod pod, DateTimeOffset? time) =>
        pod.RunningSince is not null && time is not null && pod.RunningSince.Value < time.Value;

    private async Task<JsonElement?> FindSecretAsync(CancellationToken cancellationToken)
    {
        JsonElement template = subject.Template?.Template
            ?? (await cluster.GetAsync(set.Workload, cancellationToken)).Template();
        JsonObject spec = JsonNode.Parse("""{"containers":[{"env":[],"volumeMounts":[]}],"volumes":[]}""")!.AsObject();
        string? path = await ServerLicense.FindConfiguredPathAsync(cluster, set.Workload, template, cancellationToken);
        HelperPod.AddLicense(spec, template, ConsulContainer.Find(template.GetProperty("spec")), path);
        JsonElement owner = JsonSerializer.SerializeToElement(new { spec = new { template = new { spec } } });
        if (new TemplateReferences(owner).Secrets is not [var name])
        {
            return null;
        }

        return await cluster.TryAsync("cannot read the Secret of the license", () =>
            cluster.Api.FindAsync(KubernetesResource.Secrets, set.Workload.Namespace, name, cancellationToken)
        );
    }
}
