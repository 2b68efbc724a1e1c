namespace ConsulPets.Diagnostics;

/// <summary>A workload that belongs to Consul, and does not run its servers.</summary>
/// <param name="Role">The label 'component' of HashiCorp's chart.</param>
internal sealed record ObservedComponent(WorkloadId Id, string Role, IReadOnlyList<PodState> Pods)
{
    public const string Injector = "connect-injector";
    public const string CertificateManager = "webhook-cert-manager";
    public const string Sync = "sync-catalog";
    public const string Client = "client";

    /// <summary>How long a rollout or a drain may leave a component without a working Pod.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromMinutes(2);

    /// <summary>Null if only its Pods were read.</summary>
    public int? Replicas { get; init; }

    /// <summary>Why Kubernetes cannot create its Pods.</summary>
    public CreationFailure? CreationFailure { get; init; }

    /// <summary>The explanation of <see cref="FaultyPod"/>. Null if it was not read.</summary>
    public PodExplanation? Explanation { get; init; }

    public int WorkingCount => Pods.Count(static pod => pod.IsWorking);

    public bool IsHealthy => WorkingCount > 0 && FaultyPod is null && CreationFailure is null;

    /// <summary>The Pod that has not worked for the longest time. For a Job, its last attempt.</summary>
    public PodState? FaultyPod =>
        IsJob
            ? Pods.MaxBy(static pod => pod.Since)
            : Pods.Where(static pod => pod is { IsWorking: false, IsDeleting: false, HasEnded: false })
                .MinBy(static pod => pod.Since);

    public Suggestion Fix => Explanation?.Fix ?? Id.SuggestDescribe();

    private bool IsJob => Id.Kind == "Job";

    /// <summary>Returns a component for each owner of the Pods, except for completed Jobs.</summary>
    public static IEnumerable<ObservedComponent> FromPods(IEnumerable<ComponentPod> pods)
    {
        foreach (IGrouping<WorkloadId, ComponentPod> group in pods.GroupBy(static pod => pod.State.Owner))
        {
            bool isCompletedJob = group.Key.Kind == "Job" && group.Any(static pod => pod.HasSucceeded);
            if (!isCompletedJob)
            {
                PodState[] states = [.. group.Select(static pod => pod.State)];
                yield return new ObservedComponent(group.Key, group.First().Role, states);
            }
        }
    }

    /// <summary>
    /// Returns whether no Pod has worked during the grace period, unless an application is the cause.
    /// </summary>
    public bool IsDown(DateTimeOffset now)
    {
        if (WorkingCount > 0 || Replicas == 0)
        {
            return false;
        }

        PodState[] livePods = [.. Pods.Where(static pod => pod is { HasEnded: false, IsDeleting: false })];
        if (livePods.Length > 0)
        {
            return livePods.All(pod => now - pod.Since >= GracePeriod)
                && !livePods.All(static pod => pod.HasApplicationFault);
        }

        return CreationFailure is not null && now - CreationFailure.Since >= GracePeriod;
    }

    public LogQuote[] QuoteLog() =>
        Replicas == 0 || Explanation is null ? [] : Explanation.QuoteLog($"The log of {Explanation.Pod.Name}");

    public string Describe()
    {
        if (Replicas == 0)
        {
            return $"The {Id} is scaled to zero.";
        }

        int podCount = Math.Max(Replicas ?? 0, Pods.Count(static pod => !pod.HasEnded));
        string text = IsJob
            ? $"The {Id} has not completed."
            : $"The {Id} has {WorkingCount} of {Phrases.Count(podCount, "Pod")} working.";
        if (CreationFailure is not null)
        {
            text += $" It cannot create a Pod: {LogExcerpt.Quote(CreationFailure.Message)}";
        }

        if (FaultyPod is { } pod)
        {
            text += $" {pod.Describe()}";
        }

        return Explanation?.AppendTo(text) ?? text;
    }
}

internal sealed record ComponentPod(PodState State, string Role, bool HasSucceeded);

internal sealed record CreationFailure(WorkloadId Workload, string Message, DateTimeOffset Since);

/// <summary>What the dry run of a Pod that asks for a sidecar has returned.</summary>
/// <param name="WebhookError">
/// Why Kubernetes could not call the injector, if it has rejected the Pod for that reason.
/// </param>
internal sealed record InjectionResult(string Namespace, bool HasSidecar, string? WebhookError = null);

/// <summary>The rest of the Helm release of a set, and the client agents that join the set.</summary>
internal sealed record ObservedComponents(IReadOnlyList<ObservedComponent> Items)
{
    /// <summary>Why there can be more components or Pods.</summary>
    public ObservedFailure? ListFailure { get; init; }

    /// <summary>Whether the namespace has more Pods than were searched for agents.</summary>
    public bool HasUnreadPods { get; init; }

    public Reading<InjectionResult> Injection { get; init; } = new(ObservedFailure.NotApplicable);

    public bool IsAgentDown =>
        Items.Any(static item => item.Role == ObservedComponent.Client && item.WorkingCount < item.Pods.Count);

    public ObservedComponent? Injector => Items.FirstOrDefault(static item => item.Role == ObservedComponent.Injector);
}
