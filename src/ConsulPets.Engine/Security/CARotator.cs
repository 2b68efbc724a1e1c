using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ConsulPets.Engine.Mesh;
using ConsulPets.Mesh;
using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Rotates the CA of a set without a restart.</summary>
/// <param name="ca">The user's new CA; null to create one.</param>
internal sealed class CARotator(ClusterConnection cluster, ObservedWorkload workload, SuppliedCA? ca)
    : PlannedChange<CARotationStep, (CAObservation Observation, StoredCAs Stored)>(
        cluster,
        workload,
        "The rotation of the CA of"
    )
{
    private readonly CAStore store = new(cluster.Api, workload);
    private readonly CertificateReader reader = new(cluster.Api, workload);
    private readonly ServerReloader reloader = new(cluster);
    private readonly ApplicationCAs applications = new(cluster, workload);
    private readonly Dictionary<string, (string Pem, DateTimeOffset Since)> caFilesByPod = new(StringComparer.Ordinal);
    private readonly Dictionary<CARotation, IReadOnlyList<AgentTrust>> agentsByStage = [];
    private CertificateRotator? certificateRotator;
    private (CARotation? Stage, MeshView? View) meshCache;

    /// <summary>Whether to stop when all servers trust both CAs.</summary>
    public bool TrustOnly { get; init; }

    /// <inheritdoc cref="CAObservation.ApplicationsReread"/>
    public bool ApplicationsReread { get; init; }

    /// <summary>The last observation with the Pods of the mesh.</summary>
    public CAObservation? LastMeshObservation { get; private set; }

    /// <summary>Returns the first step without running it.</summary>
    /// <exception cref="ConsulPetsException">
    /// TlsNotEnabled, CANotManaged, SecretIsManaged, CAKeyRequired, SecretsDiffer, and others.
    /// </exception>
    public async Task<(CAObservation Observation, Decision<CARotationStep> First)> PlanAsync(
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedPod> pods = await Cluster.Observer.ReadPodsAsync(Workload, cancellationToken);
        await store.CheckAsync(pods.Any(static pod => pod.TlsPort is not null), cancellationToken);
        (CAObservation observation, StoredCAs storedCAs) = await ObserveAsync(cancellationToken);

        // Pods can change while the prompt is open.
        meshCache = default;
        bool isDone = CheckSuppliedCA(storedCAs);
        return (observation, CAPlanner.Decide(observation, isDone, TrustOnly));
    }

    public override async Task<StepResult> NextAsync(CancellationToken cancellationToken)
    {
        if (certificateRotator is null)
        {
            return await base.NextAsync(cancellationToken);
        }

        StepResult result = await certificateRotator.NextAsync(cancellationToken);
        if (!result.IsDone)
        {
            return result;
        }

        certificateRotator = null;
        return StepResult.Written;
    }

    // The rotation of the certificate reports its own steps.
    protected override void Report(CARotationStep step, string target)
    {
        if (step != CARotationStep.Reissue)
        {
            base.Report(step, target);
        }
    }

    protected override Decision<CARotationStep> Decide((CAObservation Observation, StoredCAs Stored) state)
    {
        IsStarted |= state.Observation.Rotation is not null;
        return CAPlanner.Decide(state.Observation, IsStarted, TrustOnly);
    }

    // Returns whether the set already uses the user's CA.
    private bool CheckSuppliedCA(StoredCAs storedCAs)
    {
        if (ca is null)
        {
            string? key = storedCAs.Next is null ? storedCAs.Key : storedCAs.NextKey;
            if (key is null)
            {
                throw store.CreateKeyRequiredError(
                    store.IsFromChart
                        ? "Restore the Secret from a backup. The next 'helm upgrade' needs the Secret too."
                        : "Specify the PEM files of the new CA with -CACertificate and -CAKey."
                );
            }

            return false;
        }

        if (store.IsFromChart)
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

        using CertificateAuthority suppliedCA = CertificateAuthority.Load(ca.Certificate, ca.Key);
        bool isRotating = storedCAs.Previous is not null;
        if (!isRotating)
        {
            return suppliedCA.Certificate == storedCAs.Current;
        }

        string newCertificate = storedCAs.Next ?? storedCAs.Current;
        if (suppliedCA.Certificate == newCertificate)
        {
            return false;
        }
        throw new ConsulPetsException(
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
        StoredCAs storedCAs = await store.ReadAsync(cancellationToken);
        string nextPem = storedCAs.Next ?? storedCAs.Current;
        using var nextCA = X509Certificate2.CreateFromPem(nextPem);
        using var previousCA = X509Certificate2.CreateFromPem(storedCAs.Previous ?? storedCAs.Current);
        PetSetObservation set = await Cluster.Observer.ObserveAgainAsync(
            Workload,
            new ConsulReadOptions(Wan: true),
            cancellationToken
        );
        var servers = new List<ServerTrust>();
        foreach (ObservedPod pod in set.Pods.Where(static pod => pod is { Running: true, Deleting: false }))
        {
            servers.Add(await ReadTrustAsync(set, pod, nextCA, cancellationToken));
        }

        StoredCertificate storedCertificate = await new CertificateSecret(Cluster.Api, Workload).ReadAsync(
            cancellationToken
        );
        using var serverCertificate = X509Certificate2.CreateFromPem(storedCertificate.Pem);
        CARotation? rotation = null;
        if (storedCAs.Previous is not null)
        {
            bool isReissued =
                !storedCertificate.IsRotating && CertificateAuthority.HasIssued(nextCA, serverCertificate);
            bool isNextTrusted = storedCAs.Copies.All(copy => copy.Certificates.Contains(nextPem));
            bool isPreviousTrusted = storedCAs.Copies.Any(copy => copy.Certificates.Contains(storedCAs.Previous));
            rotation = new CARotation(
                previousCA.Subject,
                nextCA.Subject,
                NewCAIsIssuer: storedCAs.Next is null,
                isReissued,
                isNextTrusted,
                isPreviousTrusted
            )
            {
                IsPromoting = storedCAs.Next == storedCAs.Current,
            };
        }
        IReadOnlyList<string>? nodes = await ListNodeNamesAsync(set, cancellationToken);
        var observation = new CAObservation(set, rotation, servers, nodes)
        {
            IsExpired = previousCA.NotAfter < Cluster.Clock.GetUtcNow(),
            IsUserSupplied = ca is not null,
            ApplicationsReread = ApplicationsReread,
            Applications = await applications.ReadAsync(set, storedCAs.ForClients, cancellationToken),
        };
        if (rotation is not { NewCAIsIssuer: true })
        {
            MeshView meshView = await ReadMeshAsync(set, rotation, storedCAs, cancellationToken);
            observation = observation with { Mesh = meshView };
            LastMeshObservation = observation;
        }

        if (TrustOnly || rotation is not { IsNextTrusted: true, IsPreviousTrusted: true } || set.Consul is null)
        {
            return (observation, storedCAs);
        }

        // There can be many agents, so they are read once for each stage of the rotation.
        if (!agentsByStage.TryGetValue(rotation, out IReadOnlyList<AgentTrust>? trust))
        {
            trust = await new AgentTrustReader(Cluster, set, previousCA, nextCA).ReadAsync(cancellationToken);
            agentsByStage[rotation] = trust;
        }

        return (observation with { Agents = trust }, storedCAs);
    }

    // There can be many Pods, so they are read once for each stage of the rotation.
    private async Task<MeshView> ReadMeshAsync(
        PetSetObservation set,
        CARotation? rotation,
        StoredCAs storedCAs,
        CancellationToken cancellationToken
    )
    {
        if (meshCache.View is { } cachedView && meshCache.Stage == rotation)
        {
            return cachedView;
        }

        MeshView view = await new MeshReader(Cluster, set).ReadPodsAsync(cancellationToken);
        if (view.Pods.Count > 0 && rotation is { IsNextTrusted: true })
        {
            string name = Workload.Credentials.CACertificate!.Name;
            MeshTrust trust = MeshPodReader.ParseTrust(storedCAs.Next!, $"{Workload.Namespace}/{name}")!;
            DateTimeOffset? writeTime = store.IsFromChart
                ? await FindLastWriteTimeAsync(name, cancellationToken)
                : null;
            view = view with { Trust = trust with { Since = writeTime ?? trust.Since } };
        }

        meshCache = (rotation, view);
        return view;
    }

    // The API server records when each writer has changed its fields.
    private async Task<DateTimeOffset?> FindLastWriteTimeAsync(string secret, CancellationToken cancellationToken)
    {
        JsonElement liveSecret = await Cluster.Api.FindAsync(
            KubernetesResource.Secrets,
            Workload.Namespace,
            secret,
            cancellationToken
        ) ?? default;
        return liveSecret.LastWriteTime("data");
    }

    private async Task<IReadOnlyList<string>?> ListNodeNamesAsync(
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        if (set.Consul is not { HasLeader: true })
        {
            return null;
        }

        IReadOnlyList<CatalogNode> nodes = await Cluster.Agent(set).ReadCatalogNodesAsync(cancellationToken);
        return [.. nodes.Select(static node => node.Name)];
    }

    // Consul does not report which CAs it trusts. It trusts those in its file, if it reloaded after the kubelet had
    // updated the file.
    private async Task<ServerTrust> ReadTrustAsync(
        PetSetObservation set,
        ObservedPod pod,
        X509Certificate2 nextCA,
        CancellationToken cancellationToken
    )
    {
        try
        {
            using X509Certificate2 servedCertificate = await reader.ReadAsync(pod, cancellationToken);
            string pem = await Cluster
                .CreatePodCommand(Workload, pod)
                .ReadAsync(["cat", store.ServerFile], cancellationToken);
            if (!caFilesByPod.TryGetValue(pod.Uid, out (string Pem, DateTimeOffset Since) caFile) || caFile.Pem != pem)
            {
                caFile = (pem, set.ObservedAt);
                caFilesByPod[pod.Uid] = caFile;
            }

            var trustedCAs = new X509Certificate2Collection();
            trustedCAs.ImportFromPem(pem);
            DateTimeOffset? reloadTime = reloader.FindLastReloadTime(pod);
            return new ServerTrust(
                pod.Name,
                [.. trustedCAs.Select(static ca => ca.Subject)],
                IsLoaded: reloadTime is not null && reloadTime.Value >= caFile.Since,
                CertificateAuthority.HasIssued(nextCA, servedCertificate)
            );
        }
        catch (ConsulPetsException exception)
            when (exception.Kind is ErrorKind.ConnectionError or ErrorKind.ResourceUnavailable)
        {
            Cluster.OnVerbose?.Invoke($"{pod.Name}: {exception.Message}");
            return new ServerTrust(pod.Name, null, IsLoaded: false, HasNextCertificate: false);
        }
    }

    protected override async Task<StepResult> WriteAsync(
        Decision<CARotationStep> decision,
        (CAObservation Observation, StoredCAs Stored) state,
        CancellationToken cancellationToken
    )
    {
        StoredCAs storedCAs = state.Stored;
        bool isWritten;
        switch (decision.Step)
        {
            case CARotationStep.Save:
                using (
                    CertificateAuthority nextCA = ca is null
                        ? CertificateAuthority.Create(Workload.Name, Cluster.Clock.GetUtcNow())
                        : CertificateAuthority.Load(ca.Certificate, ca.Key)
                )
                {
                    string? keyToStore = ca is null ? nextCA.Key : null;
                    isWritten = await store.SaveAsync(storedCAs, nextCA.Certificate, keyToStore, cancellationToken);
                    return StepResult.FromWrite(isWritten);
                }

            case CARotationStep.Reload:
                return await reloader.ReloadAsync(
                    state.Observation.Set,
                    decision.Target!,
                    decision.OtherServers!.Count,
                    cancellationToken
                );
            case CARotationStep.Reissue:
                certificateRotator = new CertificateRotator(
                    Cluster with
                    {
                        OnWritten = step => Cluster.OnWritten?.Invoke($"Certificate{step}"),
                    },
                    Workload,
                    ca
                );
                return StepResult.Written;
            case CARotationStep.Trust:
                isWritten = await store.TrustNextAsync(storedCAs, cancellationToken);
                return await reloader.RefreshAsync(state.Observation.Set, isWritten, cancellationToken);
            case CARotationStep.Share:
                isWritten = await applications.TryWriteAsync(
                    state.Observation.Set,
                    storedCAs.ForClients,
                    cancellationToken
                );
                return StepResult.FromWrite(isWritten);
            case CARotationStep.Promote:
                isWritten = await store.PromoteAsync(storedCAs, cancellationToken);
                return await reloader.RefreshAsync(state.Observation.Set, isWritten, cancellationToken);
            case CARotationStep.Drop:
                isWritten = await store.DropPreviousAsync(storedCAs, cancellationToken);
                return await reloader.RefreshAsync(state.Observation.Set, isWritten, cancellationToken);
            default:
                isWritten = await store.CompleteAsync(storedCAs, cancellationToken);
                return StepResult.FromWrite(isWritten);
        }
    }
}
