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

    // The ID distinguishes parallel commands of one process, for example in ForEach-Object -Parallel.
    private readonly string holder = FormattableString.Invariant(
        $"{Environment.UserName}@{Environment.MachineName}, process {Environment.ProcessId}, run {Guid.NewGuid():n}"
    );
    private readonly CancellationTokenSource ending = new();
    private readonly CancellationTokenSource lost = new();
    private long renewed;
    private long renewedByWallClock;
    private Task renewing = Task.CompletedTask;

    private OperationLease(ClusterConnection cluster, ObservedWorkload workload)
    {
        this.cluster = cluster;
        this.workload = workload;
    }

    /// <summary>Canceled when the Lease is lost. The command must not write anything afterwards.</summary>
    public CancellationToken Lost => lost.Token;

    /// <summary>Whether the previous holder did not release the Lease.</summary>
    public bool IsTakenOver { get; private set; }

    /// <summary>
    /// Whether another command can have the Lease. After a freeze, this is true sooner than <see cref="Lost"/>, which
    /// needs a timer. While a computer sleeps, only its wall clock advances.
    /// </summary>
    public bool HasEnded =>
        !ending.IsCancellationRequested
        && (
            lost.IsCancellationRequested
            || cluster.Clock.GetElapsedTime(renewed) >= Duration
            || cluster.Clock.GetUtcNow().UtcTicks - renewedByWallClock >= Duration.Ticks
        );

    private string Name => NameOf(workload);

    public static string NameOf(ObservedWorkload workload) => $"{workload.Name}-consulpets";

    /// <summary>Takes the Lease of a set, or takes it over if it is not renewed.</summary>
    /// <param name="waits">Whether to wait until another command releases it, instead of throwing an exception.</param>
    /// <returns>The Lease, which is renewed until it is disposed.</returns>
    public static async Task<OperationLease> TakeAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        bool waits,
        CancellationToken cancellationToken
    )
    {
        var lease = new OperationLease(cluster, workload);
        try
        {
            await lease.AcquireAsync(waits, cancellationToken);
            lease.renewing = lease.HoldAsync();
            return lease;
        }
        catch
        {
            lease.ending.Dispose();
            lease.lost.Dispose();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        bool hasEnded = HasEnded;
        await ending.CancelAsync();
        await renewing;

        // A Lease that has ended stays, so that the next command takes it over and deletes the helper Pods.
        if (!hasEnded && !lost.IsCancellationRequested)
        {
            await ReleaseAsync();
        }

        ending.Dispose();
        lost.Dispose();
    }

    private async Task AcquireAsync(bool waits, CancellationToken cancellationToken)
    {
        string? seenVersion = null;
        long since = 0;
        while (true)
        {
            JsonElement? found = await cluster.Api.FindAsync(
                KubernetesResource.Leases,
                workload.Namespace,
                Name,
                cancellationToken
            );
            string other = found?.TextOrNull("spec", "holderIdentity") ?? string.Empty;
            if (other.Length == 0 || other == holder)
            {
                if (await TryWriteAsync(found, cancellationToken))
                {
                    return;
                }

                continue;
            }

            string version = found!.Value.ResourceVersion();
            if (version != seenVersion)
            {
                if (seenVersion is not null && !waits)
                {
                    throw Locked(other);
                }

                seenVersion = version;
                since = cluster.Clock.GetTimestamp();
            }

            TimeSpan duration = TimeSpan.FromSeconds(
                found.Value.Number("spec", "leaseDurationSeconds") ?? (long)Duration.TotalSeconds
            );
            if (cluster.Clock.GetElapsedTime(since) >= duration)
            {
                if (await TryWriteAsync(found, cancellationToken))
                {
                    IsTakenOver = true;
                    return;
                }

                if (!waits)
                {
                    throw Locked(other);
                }
            }

            cluster.OnWaiting?.Invoke($"waiting for {other}, which holds the lock of '{workload.Name}'");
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
            if (!ending.IsCancellationRequested)
            {
                await lost.CancelAsync();
            }
        }
    }

    private async Task RenewAsync()
    {
        TimeSpan pause = RenewalInterval;
        while (true)
        {
            await Task.Delay(pause, cluster.Clock, ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ending.IsCancellationRequested || HasEnded)
            {
                return;
            }

            // A request that hangs must not outlive the Lease, because another operator can take it over then.
            TimeSpan left = Duration - cluster.Clock.GetElapsedTime(renewed);
            using var deadline = new CancellationTokenSource(
                left > TimeSpan.Zero ? left : TimeSpan.Zero,
                cluster.Clock
            );
            using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(ending.Token, deadline.Token);
            bool isTaken = false;
            bool isRenewed = false;
            try
            {
                JsonElement? found = await cluster.Api.FindAsync(
                    KubernetesResource.Leases,
                    workload.Namespace,
                    Name,
                    timeoutSource.Token
                );
                isTaken = found?.TextOrNull("spec", "holderIdentity") != holder;
                isRenewed = !isTaken && await TryWriteAsync(found, timeoutSource.Token);
            }
            catch (OperationCanceledException) when (ending.IsCancellationRequested)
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
                isTaken
                || (!isRenewed && deadline.IsCancellationRequested)
                || cluster.Clock.GetElapsedTime(renewed) >= Duration
            )
            {
                return;
            }

            pause = isRenewed ? RenewalInterval : CheckInterval;
        }
    }

    // Returns false if another command has written the Lease.
    private async Task<bool> TryWriteAsync(JsonElement? found, CancellationToken cancellationToken)
    {
        (long asked, DateTimeOffset time) = (cluster.Clock.GetTimestamp(), cluster.Clock.GetUtcNow());
        string now = time.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);
        bool isRenewal = found?.TextOrNull("spec", "holderIdentity") == holder;
        JsonObject lease = Manifest(
            new JsonObject
            {
                ["holderIdentity"] = holder,
                ["leaseDurationSeconds"] = (int)Duration.TotalSeconds,
                ["acquireTime"] = isRenewal ? found?.TextOrNull("spec", "acquireTime") ?? now : now,
                ["renewTime"] = now,
                ["leaseTransitions"] = (found?.Number("spec", "leaseTransitions") ?? 0) + (isRenewal ? 0 : 1),
            },
            found
        );
        bool isWritten = found is null
            ? await cluster.Api.TryCreateAsync(KubernetesResource.Leases, lease, cancellationToken)
            : await cluster.Api.TryReplaceAsync(KubernetesResource.Leases, lease, cancellationToken);
        if (isWritten)
        {
            (renewed, renewedByWallClock) = (asked, time.UtcTicks);
        }

        return isWritten;
    }

    private async Task ReleaseAsync()
    {
        // The token is new, because a canceled command releases the Lease too.
        using var atMost = new CancellationTokenSource(TimeSpan.FromSeconds(5), cluster.Clock);
        for (int attempt = 0; attempt < ReleaseAttempts; attempt++)
        {
            try
            {
                // A renewal that was canceled on its way can still arrive, and cause a conflict.
                if (
                    await cluster.Api.FindAsync(KubernetesResource.Leases, workload.Namespace, Name, atMost.Token)
                        is not { } found
                    || found.TextOrNull("spec", "holderIdentity") != holder
                    || await cluster.Api.TryReplaceAsync(
                        KubernetesResource.Leases,
                        Manifest(
                            new JsonObject { ["holderIdentity"] = string.Empty, ["leaseDurationSeconds"] = 1 },
                            found
                        ),
                        atMost.Token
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
    private JsonObject Manifest(JsonObject spec, JsonElement? found)
    {
        var metadata = new JsonObject
        {
            ["name"] = Name,
            ["namespace"] = workload.Namespace,
            ["ownerReferences"] =
                found?.TextOrNull("spec", "holderIdentity") == holder
                    ? new JsonArray([.. found!.Value.Owners().Select(static owner => JsonObject.Create(owner))])
                    : new JsonArray(
                        new JsonObject
                        {
                            ["apiVersion"] = KubernetesResource.Of(workload.Kind).ApiVersion,
                            ["kind"] = KubernetesResource.Of(workload.Kind).Kind,
                            ["name"] = workload.Name,
                            ["uid"] = workload.Uid,
                        }
                    ),
        };
        if (found is { } lease)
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

    private ConsulPetsException Locked(string other) =>
        new(
            ErrorId.PetSetIsLocked,
            $"Another command is changing '{workload.Name}': {other}.",
            "Wait until it has finished, then retry.",
            workload.FullName
        );
}
