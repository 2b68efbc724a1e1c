using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>
/// Prevents two commands from changing one set at the same time, with a Lease that is renewed while an operation runs.
/// Like client-go's leader election (k8s.io/client-go, tools/leaderelection), a command takes over a Lease that did not
/// change for its whole duration, and never compares the clocks of two computers.
/// </summary>
internal sealed class OperationLease : IAsyncDisposable
{
    private const int ReleaseAttempts = 3;
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly ClusterConnection cluster;
    private readonly ObservedWorkload workload;
    private readonly string? part;

    // The ID distinguishes parallel commands of one process, for example in ForEach-Object -Parallel.
    private readonly string holder = FormattableString.Invariant(
        $"{Environment.UserName}@{Environment.MachineName}, process {Environment.ProcessId}, run {Guid.NewGuid():n}"
    );
    private readonly CancellationTokenSource disposalSource = new();
    private readonly CancellationTokenSource lossSource = new();
    private long renewedAt;
    private long renewedAtUtcTicks;
    private Task renewalTask = Task.CompletedTask;

    private OperationLease(ClusterConnection cluster, ObservedWorkload workload, string? part)
    {
        this.cluster = cluster;
        this.part = part;
        this.workload = workload;
    }

    /// <summary>Canceled when the Lease is lost. The command must not write anything afterwards.</summary>
    public CancellationToken LossToken => lossSource.Token;

    /// <summary>Whether the previous holder did not release the Lease.</summary>
    public bool IsTakenOver { get; private set; }

    /// <summary>
    /// Whether another command can have the Lease. After a freeze, this is true sooner than <see cref="LossToken"/>,
    /// which needs a timer. While a computer sleeps, only its wall clock advances.
    /// </summary>
    public bool HasExpired =>
        !disposalSource.IsCancellationRequested
        && (
            lossSource.IsCancellationRequested
            || Deadline.Clock.GetElapsedTime(renewedAt) >= Duration
            || Deadline.Clock.GetUtcNow().UtcTicks - renewedAtUtcTicks >= Duration.Ticks
        );

    private string Name => part is null ? GetName(workload) : $"{GetName(workload)}.{part.Replace(' ', '.')}";

    private string Subject => part is null ? $"'{workload.Name}'" : $"the {part} of '{workload.Name}'";

    public static string GetName(ObservedWorkload workload) => $"{workload.Name}-consulpets";

    /// <summary>Takes the Lease of a set, or takes it over if it is not renewed.</summary>
    /// <param name="waits">Whether to wait until another command releases it, instead of throwing an exception.</param>
    /// <param name="part">A part of the set with its own Lease, such as <c>token shop</c>. Null for the set.</param>
    /// <returns>The Lease, which is renewed until it is disposed.</returns>
    public static async Task<OperationLease> TakeAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        bool waits,
        CancellationToken cancellationToken,
        string? part = null
    )
    {
        var lease = new OperationLease(cluster, workload, part);
        try
        {
            await lease.AcquireAsync(waits, cancellationToken);
            lease.renewalTask = lease.HoldAsync();
            return lease;
        }
        catch
        {
            lease.disposalSource.Dispose();
            lease.lossSource.Dispose();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        bool hasExpired = HasExpired;
        await disposalSource.CancelAsync();
        await renewalTask;

        // An expired or lost Lease stays, so that the next command takes it over and deletes the helper Pods.
        if (!hasExpired && !lossSource.IsCancellationRequested)
        {
            await ReleaseAsync();
        }

        disposalSource.Dispose();
        lossSource.Dispose();
    }

    private async Task AcquireAsync(bool waits, CancellationToken cancellationToken)
    {
        string? lastVersion = null;
        long unchangedSince = 0;
        while (true)
        {
            JsonElement? currentLease = await cluster.Api.FindAsync(
                KubernetesResource.Leases,
                workload.Namespace,
                Name,
                cancellationToken
            );
            string currentHolder = currentLease?.TextOrNull("spec", "holderIdentity") ?? string.Empty;
            if (currentHolder.Length == 0 || currentHolder == holder)
            {
                if (await TryWriteAsync(currentLease, cancellationToken))
                {
                    return;
                }

                continue;
            }

            string version = currentLease!.Value.ResourceVersion();
            if (version != lastVersion)
            {
                if (lastVersion is not null && !waits)
                {
                    throw CreateLockedError(currentHolder);
                }

                lastVersion = version;
                unchangedSince = cluster.Clock.GetTimestamp();
            }

            TimeSpan duration = TimeSpan.FromSeconds(
                currentLease.Value.Number("spec", "leaseDurationSeconds") ?? (long)Duration.TotalSeconds
            );
            if (cluster.Clock.GetElapsedTime(unchangedSince) >= duration)
            {
                if (await TryWriteAsync(currentLease, cancellationToken))
                {
                    IsTakenOver = true;
                    return;
                }

                if (!waits)
                {
                    throw CreateLockedError(currentHolder);
                }
            }

            cluster.OnWaiting?.Invoke($"waiting for {currentHolder}, which holds the lock of {Subject}");
            await Task.Delay(CheckInterval, cluster.Clock, cancellationToken);
        }
    }

    // Whatever ends the renewals early, the command must stop.
    private async Task HoldAsync()
    {
        try
        {
            await RenewAsync();
        }
        finally
        {
            if (!disposalSource.IsCancellationRequested)
            {
                await lossSource.CancelAsync();
            }
        }
    }

    private async Task RenewAsync()
    {
        TimeSpan pause = RenewalInterval;
        while (true)
        {
            await Task.Delay(pause, Deadline.Clock, disposalSource.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (disposalSource.IsCancellationRequested || HasExpired)
            {
                return;
            }

            // A request that hangs must not outlive the Lease, because another operator can take it over then.
            TimeSpan remainingTime = Duration - Deadline.Clock.GetElapsedTime(renewedAt);
            using var deadline = new CancellationTokenSource(
                remainingTime > TimeSpan.Zero ? remainingTime : TimeSpan.Zero,
                Deadline.Clock
            );
            using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(
                disposalSource.Token,
                deadline.Token
            );
            bool isLost = false;
            bool isRenewed = false;
            try
            {
                JsonElement? currentLease = await cluster.Api.FindAsync(
                    KubernetesResource.Leases,
                    workload.Namespace,
                    Name,
                    timeoutSource.Token
                );
                isLost = !IsHolder(currentLease);
                isRenewed = !isLost && await TryWriteAsync(currentLease, timeoutSource.Token);
            }
            catch (OperationCanceledException) when (disposalSource.IsCancellationRequested)
            {
                return;
            }
            catch (Exception exception)
                when (exception
                        is ConsulPetsException
                            or OperationCanceledException
                            or HttpRequestException
                            or IOException
                )
            {
                // The API server can recover in time.
            }

            if (
                isLost
                || (!isRenewed && deadline.IsCancellationRequested)
                || Deadline.Clock.GetElapsedTime(renewedAt) >= Duration
            )
            {
                return;
            }

            pause = isRenewed ? RenewalInterval : CheckInterval;
        }
    }

    // Returns false if another command has written the Lease.
    private async Task<bool> TryWriteAsync(JsonElement? currentLease, CancellationToken cancellationToken)
    {
        long requestedAt = Deadline.Clock.GetTimestamp();
        DateTimeOffset time = Deadline.Clock.GetUtcNow();
        string now = time.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);
        bool isRenewal = IsHolder(currentLease);
        string? acquireTime = isRenewal ? currentLease?.TextOrNull("spec", "acquireTime") : null;
        long transitions = currentLease?.Number("spec", "leaseTransitions") ?? 0;
        JsonObject lease = CreateManifest(
            new JsonObject
            {
                ["holderIdentity"] = holder,
                ["leaseDurationSeconds"] = (int)Duration.TotalSeconds,
                ["acquireTime"] = acquireTime ?? now,
                ["renewTime"] = now,
                ["leaseTransitions"] = isRenewal ? transitions : transitions + 1,
            },
            currentLease
        );
        bool isWritten = currentLease is null
            ? await cluster.Api.TryCreateAsync(KubernetesResource.Leases, lease, cancellationToken)
            : await cluster.Api.TryReplaceAsync(KubernetesResource.Leases, lease, cancellationToken);
        if (isWritten)
        {
            renewedAt = requestedAt;
            renewedAtUtcTicks = time.UtcTicks;
        }

        return isWritten;
    }

    private async Task ReleaseAsync()
    {
        // The token is new, because a canceled command releases the Lease too.
        using var timeoutSource = new CancellationTokenSource(TimeSpan.FromSeconds(5), Deadline.Clock);
        for (int attempt = 0; attempt < ReleaseAttempts; attempt++)
        {
            try
            {
                JsonElement? currentLease = await cluster.Api.FindAsync(
                    KubernetesResource.Leases,
                    workload.Namespace,
                    Name,
                    timeoutSource.Token
                );
                if (!IsHolder(currentLease))
                {
                    return;
                }

                var spec = new JsonObject { ["holderIdentity"] = string.Empty, ["leaseDurationSeconds"] = 1 };

                // A canceled renewal can still arrive, and cause a conflict.
                if (
                    await cluster.Api.TryReplaceAsync(
                        KubernetesResource.Leases,
                        CreateManifest(spec, currentLease),
                        timeoutSource.Token
                    )
                )
                {
                    return;
                }
            }
            catch (Exception exception) when (exception is ConsulPetsException or OperationCanceledException)
            {
                // After the last attempt, the Lease expires by itself.
            }
        }
    }

    // Kubernetes deletes the Lease with its owner, the set. A renewal keeps the owner, because the command can replace
    // the set.
    private JsonObject CreateManifest(JsonObject spec, JsonElement? currentLease)
    {
        JsonArray owners = IsHolder(currentLease)
            ? new JsonArray([.. currentLease!.Value.Owners().Select(static owner => JsonObject.Create(owner))])
            : new JsonArray(HelperPod.CreateOwnerReference(workload));
        var metadata = new JsonObject
        {
            ["name"] = Name,
            ["namespace"] = workload.Namespace,
            ["ownerReferences"] = owners,
        };
        if (currentLease is { } lease)
        {
            metadata["resourceVersion"] = lease.ResourceVersion();
        }

        return new JsonObject
        {
            ["apiVersion"] = KubernetesResource.Leases.ApiVersion,
            ["kind"] = KubernetesResource.Leases.Kind,
            ["metadata"] = metadata,
            ["spec"] = spec,
        };
    }

    private bool IsHolder(JsonElement? lease) =>
        lease is not null && lease.Value.TextOrNull("spec", "holderIdentity") == holder;

    private ConsulPetsException CreateLockedError(string currentHolder) =>
        new(
            ErrorId.PetSetIsLocked,
            $"Another command is changing {Subject}: {currentHolder}.",
            "Wait until it has finished, then retry.",
            workload.FullName
        );
}
