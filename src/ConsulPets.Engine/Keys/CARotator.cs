using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ConsulPets.Engine.Mesh;
using ConsulPets.Keys;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Keys;

/// <summary>Rotates the CA of a set without a restart.</summary>
/// <param name="ca">The user's new CA; null to create one.</param>
internal sealed class CARotator(ClusterConnection cluster, ObservedWorkload workload, SuppliedCA? ca)
    : PlannedChange<CAStep, (CAObservation Observation, StoredCAs Stored)>(
        cluster,
        workload,
        "The rotation of the CA of"
    )
{
    private readonly CAStore store = new(cluster.Api, workload);
    private readonly CertificateReader reader = new(cluster.Api, workload);
    private readonly ServerReloader reloader = new(cluster);
    private readonly Dictionary<string, (string Pem, DateTimeOffset Since)> files = new(StringComparer.Ordinal);
    private readonly Dictionary<CARotation, IReadOnlyList<AgentTrust>> agents = [];
    private CertificateRotator? certificate;
    private (CARotation? Stage, MeshView? View) mesh;

    /// <summary>Whether to stop when all servers trust both CAs.</summary>
    public bool TrustOnly { get; init; }

    /// <summary>The last observation with the Pods of the mesh.</summary>
    public CAObservation? WithMesh { get; private set; }

    /// <summary>Returns the first step without running it.</summary>
    /// <exception cref="ConsulPetsException">
    /// TlsNotEnabled, CANotManaged, SecretIsManaged, CAKeyRequired, SecretsDiffer, and others.
    /// </exception>
    public async Task<(CAObservation Observation, Decision<CAStep> First)> PlanAsync(
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedPod> pods = await Cluster.Observer.PodsAsync(Workload, cancellationToken);
        await store.CheckAsync(pods.Any(static pod => pod.TlsPort is not null), cancellationToken);
        (CAObservation observation, StoredCAs stored) = await ObserveAsync(cancellationToken);

        // Pods can change while the prompt is open.
        mesh = default;
        bool isDone = CheckSupplied(stored);
        return (observation, CAPlanner.Decide(observation, isDone, TrustOnly));
    }

    public override async Task<StepResult> NextAsync(CancellationToken cancellationToken)
    {
        if (certificate is null)
        {
            return await base.NextAsync(cancellationToken);
        }

        StepResult result = await certificate.NextAsync(cancellationToken);
        certificate = result.IsDone ? null : certificate;
        return result.IsDone ? StepResult.Written : result;
    }

    // The rotation of the certificate reports its own steps.
    protected override void Report(CAStep step, string target)
    {
        if (step != CAStep.Reissue)
        {
            base.Report(step, target);
        }
    }

    protected override Decision<CAStep> Decide((CAObservation Observation, StoredCAs Stored) found)
    {
        IsStarted |= found.Observation.Rotation is not null;
        return CAPlanner.Decide(found.Observation, IsStarted, TrustOnly);
    }

    // Returns whether the set already uses the user's CA.
    private bool CheckSupplied(StoredCAs stored)
    {
        if (ca is null)
        {
            return (stored.Next is null ? stored.Key : stored.NextKey) is null
                ? throw store.KeyRequired(
                    store.IsOfChart
                        ? "Restore the Secret from a backup. The next 'helm upgrade' needs the Secret too."
                        : "Specify the PEM files of the new CA with -CACertificate and -CAKey."
                )
                : false;
        }

        if (store.IsOfChart)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"HashiCorp's Helm chart issues the certificates of '{Workload.Name}' too, "
                    + "so the key of the CA must be in the cluster.",
                "Omit -CACertificate and -CAKey. To use your own CA, "
                    + "set global.tls.caCert and global.tls.caKey in the values of the Helm release.",
                "CACertificate"
            );
        }

        using CertificateAuthority supplied = CertificateAuthority.Load(ca.Certificate, ca.Key);
        return stored.Previous is null || supplied.Certificate == (stored.Next ?? stored.Current)
            ? stored.Previous is null && supplied.Certificate == stored.Current
            : throw new ConsulPetsException(
                ErrorId.SecretsDiffer,
                $"A rotation of the CA of '{Workload.Name}' is in progress, "
                    + "and its new CA differs from the CA in -CACertificate.",
                "Complete that rotation first, with the same parameters as before.",
                Workload.FullName
            );
    }

    protected override async Task<(CAObservation Observation, StoredCAs Stored)> ObserveAsync(
        CancellationToken cancellationToken
    )
    {
        StoredCAs stored = await store.ReadAsync(cancellationToken);
        string nextPem = stored.Next ?? stored.Current;
        using var next = X509Certificate2.CreateFromPem(nextPem);
        using var previous = X509Certificate2.CreateFromPem(stored.Previous ?? stored.Current);
        PetSetObservation set = await Cluster.Observer.ObserveAgainAsync(
            Workload,
            new ConsulQuestions(Wan: true),
            cancellationToken
        );
        var servers = new List<ServerTrust>();
        foreach (ObservedPod pod in set.Pods.Where(static pod => pod is { Running: true, Deleting: false }))
        {
            servers.Add(await TrustOfAsync(set, pod, next, cancellationToken));
        }

        StoredCertificate issued = await new CertificateSecret(Cluster.Api, Workload).ReadAsync(cancellationToken);
        using var current = X509Certificate2.CreateFromPem(issued.Pem);
        CARotation? rotation = stored.Previous is null
            ? null
            : new CARotation(
                previous.Subject,
                next.Subject,
                IsPromoted: stored.Next is null,
                IsReissued: !issued.IsRotating && CertificateAuthority.HasIssued(next, current),
                stored.Copies.All(copy => copy.Certificates.Contains(nextPem)),
                stored.Copies.Any(copy => copy.Certificates.Contains(stored.Previous))
            )
            {
                IsPromoting = stored.Next == stored.Current,
            };
        IReadOnlyList<string>? nodes = await CatalogNodesAsync(set, cancellationToken);
        var observation = new CAObservation(set, rotation, servers, nodes)
        {
            IsExpired = previous.NotAfter < Cluster.Clock.GetUtcNow(),
            IsSupplied = ca is not null,
        };
        if (rotation is not { IsPromoted: true })
        {
            WithMesh = observation = observation with
            {
                Mesh = await MeshAsync(set, rotation, stored, cancellationToken),
            };
        }

        if (TrustOnly || rotation is not { IsNextTrusted: true, IsPreviousTrusted: true } || set.Consul is null)
        {
            return (observation, stored);
        }

        // There can be many agents, so they are read once for each stage of the rotation.
        if (!agents.TryGetValue(rotation, out IReadOnlyList<AgentTrust>? trust))
        {
            agents[rotation] = trust = await new AgentTrustReader(Cluster, set, previous, next).ReadAsync(
                cancellationToken
            );
        }

        return (observation with { Agents = trust }, stored);
    }

    // There can be many Pods, so they are read once for each stage of the rotation.
    private async Task<MeshView> MeshAsync(
        PetSetObservation set,
        CARotation? rotation,
        StoredCAs stored,
        CancellationToken cancellationToken
    )
    {
        if (mesh.View is { } known && mesh.Stage == rotation)
        {
            return known;
        }

        MeshView view = await new MeshReader(Cluster, set).ReadPodsAsync(cancellationToken);
        if (view.Pods.Count > 0 && rotation is { IsNextTrusted: true })
        {
            string name = Workload.Credentials.CACertificate!.Name;
            MeshTrust trust = MeshPodReader.TrustOf(stored.Next!, $"{Workload.Namespace}/{name}")!;
            DateTimeOffset? written = store.IsOfChart ? await WrittenAsync(name, cancellationToken) : null;
            view = view with { Trust = trust with { Since = written ?? trust.Since } };
        }

        mesh = (rotation, view);
        return view;
    }

    // The API server records when each writer has changed its fields.
    private async Task<DateTimeOffset?> WrittenAsync(string secret, CancellationToken cancellationToken)
    {
        JsonElement found = await Cluster.Api.FindAsync(
            KubernetesResource.Secrets,
            Workload.Namespace,
            secret,
            cancellationToken
        ) ?? default;
        return found
            .Items("metadata", "managedFields")
            .Where(static one => one.Find("fieldsV1", "f:data") is not null)
            .Max(static one => one.Time("time"));
    }

    private async Task<IReadOnlyList<string>?> CatalogNodesAsync(
        PetSetObservation set,
        CancellationToken cancellationToken
    ) =>
        set.Consul is { HasLeader: true }
            ? [.. (await Cluster.Agent(set).CatalogNodesAsync(cancellationToken)).Select(static node => node.Name)]
            : null;

    // Consul does not report which CAs it trusts. It trusts those in its file, if it reloaded after the kubelet had
    // updated the file.
    private async Task<ServerTrust> TrustOfAsync(
        PetSetObservation set,
        ObservedPod pod,
        X509Certificate2 next,
        CancellationToken cancellationToken
    )
    {
        try
        {
            using X509Certificate2 own = await reader.ReadAsync(pod, cancellationToken);
            string pem = await Cluster.CommandIn(Workload, pod).ReadAsync(["cat", store.ServerFile], cancellationToken);
            if (!files.TryGetValue(pod.Uid, out (string Pem, DateTimeOffset Since) known) || known.Pem != pem)
            {
                files[pod.Uid] = known = (pem, set.Taken);
            }

            var trusted = new X509Certificate2Collection();
            trusted.ImportFromPem(pem);
            return new ServerTrust(
                pod.Name,
                [.. trusted.Select(static ca => ca.Subject)],
                IsLoaded: reloader.LastReload(pod) >= known.Since,
                CertificateAuthority.HasIssued(next, own)
            );
        }
        catch (ConsulPetsException exception)
            when (exception.Kind is ErrorKind.ConnectionError or ErrorKind.ResourceUnavailable)
        {
            Cluster.OnDetail?.Invoke($"{pod.Name}: {exception.Message}");
            return new ServerTrust(pod.Name, null, IsLoaded: false, HasNextCertificate: false);
        }
    }

    protected override async Task<StepResult> WriteAsync(
        Decision<CAStep> decision,
        (CAObservation Observation, StoredCAs Stored) found,
        CancellationToken cancellationToken
    )
    {
        StoredCAs stored = found.Stored;
        switch (decision.Step)
        {
            case CAStep.Save:
                using (
                    CertificateAuthority next = ca is null
                        ? CertificateAuthority.Create(Workload.Name, Cluster.Clock.GetUtcNow())
                        : CertificateAuthority.Load(ca.Certificate, ca.Key)
                )
                {
                    return StepResult.Of(
                        await store.SaveAsync(stored, next.Certificate, ca is null ? next.Key : null, cancellationToken)
                    );
                }

            case CAStep.Reload:
                return await reloader.ReloadAsync(
                    found.Observation.Set,
                    decision.Target!,
                    decision.Others!.Count,
                    cancellationToken
                );
            case CAStep.Reissue:
                certificate = new CertificateRotator(
                    Cluster with
                    {
                        OnWritten = issued => Cluster.OnWritten?.Invoke($"Certificate{issued}"),
                    },
                    Workload,
                    ca
                );
                return StepResult.Written;
            case CAStep.Trust:
                return await reloader.RefreshAsync(
                    found.Observation.Set,
                    await store.TrustNextAsync(stored, cancellationToken),
                    cancellationToken
                );
            case CAStep.Promote:
                return await reloader.RefreshAsync(
                    found.Observation.Set,
                    await store.PromoteAsync(stored, cancellationToken),
                    cancellationToken
                );
            case CAStep.Drop:
                return await reloader.RefreshAsync(
                    found.Observation.Set,
                    await store.DropPreviousAsync(stored, cancellationToken),
                    cancellationToken
                );
            default:
                return StepResult.Of(await store.CompleteAsync(stored, cancellationToken));
        }
    }
}
