using System.Security.Cryptography.X509Certificates;
using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>
/// Rotates the servers' certificate of a set without a restart: replaces it in the Secret, and makes each server reload
/// its files.
/// </summary>
/// <param name="ca">The user's CA; null to use the set's own.</param>
internal sealed class CertificateRotator(ClusterConnection cluster, ObservedWorkload workload, SuppliedCA? ca)
    : PlannedChange<CertificateRotationStep, (CertificateObservation Observation, StoredCertificate Stored)>(
        cluster,
        workload,
        "The rotation of the servers' certificate of"
    )
{
    private readonly CertificateSecret secret = new(cluster.Api, workload);
    private readonly CAStore store = new(cluster.Api, workload);
    private readonly CertificateReader reader = new(cluster.Api, workload);
    private readonly ServerReloader reloader = new(cluster);

    /// <summary>Whether the servers only load the certificate that another tool has written to the Secret.</summary>
    public bool OnlyReloads { get; private set; }

    /// <summary>
    /// Returns whether a rotation is in progress, and checks that the certificate can be replaced, or that another tool
    /// has already replaced it.
    /// </summary>
    /// <exception cref="ConsulPetsException">
    /// CertificateNotManaged, SecretIsManaged, CAKeyRequired, and others.
    /// </exception>
    public async Task<bool> PlanAsync(CancellationToken cancellationToken)
    {
        if ((await secret.ReadAsync(cancellationToken)).IsRotating)
        {
            return true;
        }

        try
        {
            await secret.CheckManagerAsync(cancellationToken);
            (await store.LoadAsync(ca, cancellationToken)).Dispose();
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.SecretIsManaged or ErrorId.CAKeyRequired)
        {
            OnlyReloads = true;
            (CertificateObservation observation, StoredCertificate storedCertificate) = await ObserveAsync(
                cancellationToken
            );
            if (
                storedCertificate.NotAfter <= observation.Set.ObservedAt
                || CertificatePlanner.Reload(observation).IsDone
            )
            {
                throw;
            }
        }

        return false;
    }

    /// <summary>Makes the servers load the certificate in the Secret. The caller holds the Lease.</summary>
    public Task ReloadAsync(CancellationToken cancellationToken)
    {
        OnlyReloads = true;
        const string advice =
            "Check that the Pods mount the Secret without subPath. To continue if the reload fails again, use -Force.";
        return new StepRunner(Cluster, Workload, "The reload of the servers' certificate of")
        {
            Advice = advice,
        }.RepeatAsync(NextAsync, TimeSpan.FromMinutes(3), null, cancellationToken);
    }

    protected override async Task<(CertificateObservation Observation, StoredCertificate Stored)> ObserveAsync(
        CancellationToken cancellationToken
    )
    {
        StoredCertificate storedCertificate = await secret.ReadAsync(cancellationToken);
        PetSetObservation set = await Cluster.Observer.ObserveAgainAsync(Workload, default, cancellationToken);
        var servedCertificates = new List<ServedCertificate>();
        if (storedCertificate.IsRotating || OnlyReloads)
        {
            foreach (ObservedPod pod in set.Pods.Where(static pod => pod is { Running: true, Deleting: false }))
            {
                string? serialNumber = await FindServedSerialNumberAsync(pod, cancellationToken);
                servedCertificates.Add(new ServedCertificate(pod.Name, serialNumber, reloader.FindLastReloadTime(pod)));
            }
        }

        return (
            new CertificateObservation(
                set,
                storedCertificate.SerialNumber,
                storedCertificate.IsRotating,
                servedCertificates
            ),
            storedCertificate
        );
    }

    protected override Decision<CertificateRotationStep> Decide(
        (CertificateObservation Observation, StoredCertificate Stored) state
    )
    {
        IsStarted |= state.Observation.IsInProgress;
        return OnlyReloads
            ? CertificatePlanner.Reload(state.Observation)
            : CertificatePlanner.Decide(state.Observation, IsStarted);
    }

    protected override async Task<StepResult> WriteAsync(
        Decision<CertificateRotationStep> decision,
        (CertificateObservation Observation, StoredCertificate Stored) state,
        CancellationToken cancellationToken
    )
    {
        switch (decision.Step)
        {
            case CertificateRotationStep.Issue:
                using (CertificateAuthority issuer = await store.LoadAsync(ca, cancellationToken))
                {
                    (string certificate, string key) = issuer.Reissue(state.Stored.Pem, Cluster.Clock.GetUtcNow());
                    bool isWritten = await secret.ReplaceAsync(
                        certificate,
                        key,
                        state.Stored.Version,
                        cancellationToken
                    );
                    return await reloader.RefreshAsync(state.Observation.Set, isWritten, cancellationToken);
                }

            case CertificateRotationStep.Reload:
                return await reloader.ReloadAsync(
                    state.Observation.Set,
                    decision.Target!,
                    decision.OtherServers!.Count,
                    cancellationToken
                );
            default:
                return StepResult.FromWrite(await secret.FinishAsync(state.Stored.Version, cancellationToken));
        }
    }

    private async Task<string?> FindServedSerialNumberAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        try
        {
            using X509Certificate2 certificate = await reader.ReadAsync(pod, cancellationToken);
            return certificate.SerialNumber;
        }
        catch (ConsulPetsException exception) when (exception.Kind == ErrorKind.ConnectionError)
        {
            Cluster.OnVerbose?.Invoke($"{pod.Name}: {exception.Message}");
            return null;
        }
    }
}
