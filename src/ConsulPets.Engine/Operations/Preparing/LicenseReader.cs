using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Reads the license with which a server of Consul Enterprise would start.</summary>
internal sealed class LicenseReader(ClusterConnection cluster, RolloutSubject subject)
{
    // Earlier versions keep the license in Raft, and start without one.
    private static readonly Version FirstVersion = new(1, 10);

    private readonly PetSetObservation set = subject.View.Set;

    /// <returns>
    /// Null if there is none, if it cannot be read, or if the servers would start with another one than they have.
    /// </returns>
    public async Task<ObservedLicense?> ReadAsync(CancellationToken cancellationToken)
    {
        if (
            set.Consul?.Members.Any(static member =>
                member is { IsServer: true, IsEnterprise: true }
                && ConsulBuild.Parse(member.Build)?.Number >= FirstVersion
            ) != true
            || await cluster.TryAsync("cannot read the license", () =>
                cluster.Agent(set).LicenseAsync(cancellationToken)
            )
                is not { } dates
        )
        {
            return null;
        }

        var license = new ObservedLicense(dates.Expires, dates.Terminates);
        if (await SecretAsync(cancellationToken) is not { } secret)
        {
            return license;
        }

        DateTimeOffset? changed = secret.Items("metadata", "managedFields").Max(static entry => entry.Time("time"))
            ?? secret.Created();
        bool isRenewed =
            set.Pods.Any(pod => pod.RunningSince < changed)
            || subject.Change.Differences.Any(difference => difference.After == secret.Name());
        return isRenewed ? null : license with { Secret = secret.Name() };
    }

    private async Task<JsonElement?> SecretAsync(CancellationToken cancellationToken)
    {
        JsonElement template = subject.Template?.Template
            ?? (await cluster.GetAsync(set.Workload, cancellationToken)).Template();
        JsonObject spec = JsonNode.Parse("""{"containers":[{"env":[],"volumeMounts":[]}],"volumes":[]}""")!.AsObject();
        string? path = await ServerLicense.ConfiguredPathAsync(cluster, set.Workload, template, cancellationToken);
        HelperPod.AddLicense(spec, template, ConsulContainer.Find(template.GetProperty("spec")), path);
        return
            new TemplateReferences(
                JsonSerializer.SerializeToElement(new { spec = new { template = new { spec } } })
            ).Secrets
                is [var name]
            ? await cluster.TryAsync("cannot read the Secret of the license", () =>
                cluster.Api.FindAsync(KubernetesResource.Secrets, set.Workload.Namespace, name, cancellationToken)
            )
            : null;
    }
}
