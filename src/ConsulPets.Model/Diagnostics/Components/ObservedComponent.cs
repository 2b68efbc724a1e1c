using ConsulPets.Mesh;

namespace ConsulPets.Diagnostics;

/// <summary>A workload that belongs to Consul, and does not run its servers.</summary>
/// <param name="Role">The label 'component' of HashiCorp's chart.</param>
internal sealed record ObservedComponent(WorkloadId Id, string Role, IReadOnlyList<PodState> Pods)
{
    public const string AclJob = "server-acl-init";
    public const string CertificateManager = "webhook-cert-manager";
    public const string Client = "client";
    public const string Injector = "connect-injector";
    public const string Sync = "sync-catalog";

    /// <summary>Null if only its Pods were read.</summary>
    public int? Replicas { get; init; }

    /// <summary>Whether it wants no Pods, although its manifest does not say so.</summary>
    public bool IsStoppedByAccident { get; init; }

    /// <summary>When its specification or its status last changed. Null unless it and its Pods were read.</summary>
    public DateTimeOffset? LastChange { get; init; }

    /// <summary>Why Kubernetes cannot create its Pods.</summary>
    public CreationFailure? CreationFailure { get; init; }

    /// <summary>The explanation of the Pod that <see cref="FindFaultyPod"/> returns. Null if it was not read.</summary>
    public PodExplanation? Explanation { get; init; }

    /// <summary>What its working Pods keep logging. Null if there is no such line, or if no log was read.</summary>
    public ComponentError? Error { get; init; }

    /// <summary>Null for other components, and for an injector without Pods.</summary>
    public InjectorSettings? InjectorSettings { get; init; }

    public int WorkingCount => Pods.Count(static pod => pod.IsWorking);

    public bool IsJob => Id.Kind == "Job";

    public IEnumerable<PodState> LivePods => Pods.Where(static pod => pod is { HasEnded: false, IsDeleting: false });

    /// <summary>Returns a component for each owner of the Pods, except for completed Jobs.</summary>
    public static IEnumerable<ObservedComponent> FromPods(IEnumerable<ComponentPod> pods)
    {
        foreach (IGrouping<WorkloadId, ComponentPod> group in pods.GroupBy(static pod => pod.State.Owner))
        {
            bool isCompletedJob = group.Key.Kind == "Job" && group.Any(static pod => pod.HasSucceeded);
            if (!isCompletedJob)
            {
                PodState[] states = [.. group.Select(static pod => pod.State)];
                ComponentPod newestPod = group.MaxBy(static pod => pod.State.Created)!;
                yield return new ObservedComponent(group.Key, newestPod.Role, states)
                {
                    InjectorSettings = newestPod.InjectorSettings,
                };
            }
        }
    }

    /// <summary>Returns the Pod that shows most about a fault. For a Job, its last attempt.</summary>
    public PodState? FindFaultyPod(DateTimeOffset now)
    {
        if (IsJob)
        {
            return Pods.MaxBy(static pod => pod.Since);
        }

        PodState[] pods =
        [
            .. LivePods
                .Where(static pod => !pod.IsWorking || pod.Kill is not null || pod.Crash is not null)
                .OrderBy(static pod => pod.Since),
        ];
        return pods.FirstOrDefault(static pod => pod.Kill is { IsCurrent: true })
            ?? pods.FirstOrDefault(pod => !pod.IsWorking && HasLastingFault(pod, now))
            ?? pods.FirstOrDefault(pod => HasLastingFault(pod, now))
            ?? pods.FirstOrDefault(static pod => pod.Crash is not null)
            ?? pods.FirstOrDefault();
    }

    /// <summary>Returns whether one of its Pods has a fault that is one of Consul, and that has lasted.</summary>
    public bool HasLastingFault(PodState pod, DateTimeOffset now)
    {
        if (pod.IsApplication && (pod.HasApplicationFault || WorkingCount > 0))
        {
            return false;
        }

        // A DaemonSet no longer wants a Pod on a node that has stopped, but cannot remove that Pod.
        bool hasAllPods = Replicas is null ? Id.Kind == "DaemonSet" : WorkingCount >= Replicas;
        if (WorkingCount > 0 && ((pod.IsOnUnreadyNode && hasAllPods) || IsUnreachableAgent(pod)))
        {
            return false;
        }

        return PodHealth.HasLastingFault(pod, hasWorkingPeer: WorkingCount > 0, now);
    }

    /// <summary>Returns whether it has had fewer Pods than it wants for longer than the grace period.</summary>
    public bool LacksPods(DateTimeOffset now)
    {
        if (CreationFailure is { } failure)
        {
            return now - failure.Since >= PodHealth.GracePeriod;
        }

        DateTimeOffset? lastChange = Pods.Select(static pod => pod.DeletionDeadline).Append(LastChange).Max();
        return LastChange is not null && LivePods.Count() < Replicas && now - lastChange >= PodHealth.GracePeriod;
    }

    /// <summary>
    /// Returns whether the node of a Pod can have stopped. Gossip notices that a minute before Kubernetes does, so an
    /// agent counts as lost only while the node still returns its log.
    /// </summary>
    public bool IsOnLostNode(PodState pod) => pod.IsOnUnreadyNode || IsUnreachableAgent(pod);

    /// <summary>Returns whether an agent is not a member, and its node is ready but returns no log.</summary>
    public bool IsUnreachableAgent(PodState pod) =>
        pod is { IsLostAgent: true, IsReady: true, IsOnUnreadyNode: false }
        && Explanation is { IsLogUnreachable: true };
}

internal sealed record ComponentPod(PodState State, string Role, bool HasSucceeded)
{
    public InjectorSettings? InjectorSettings { get; init; }
}

internal sealed record CreationFailure(WorkloadId Workload, string Message, DateTimeOffset Since);

/// <summary>What the dry run of a Pod that asks for a sidecar has returned.</summary>
/// <param name="WebhookError">
/// Why the injector has denied the Pod, or why Kubernetes could not call it. Null if the Pod was accepted.
/// </param>
internal sealed record InjectionResult(string Namespace, bool HasSidecar, string? WebhookError = null)
{
    /// <summary>Only read if the Pod was accepted without a sidecar.</summary>
    public InjectionScope Scope { get; init; } = new(Namespace, null, null);
}

/// <summary>The rest of the Helm release of a set, and the client agents that join the set.</summary>
internal sealed record ObservedComponents(IReadOnlyList<ObservedComponent> Items)
{
    /// <summary>Why there can be more components or Pods.</summary>
    public ObservedFailure? ListFailure { get; init; }

    /// <summary>Whether the namespace has more Pods than were searched for agents.</summary>
    public bool HasUnreadPods { get; init; }

    /// <summary>How many working Pods have a log that was left out, or that could not be read.</summary>
    public int UnreadLogCount { get; init; }

    public Result<InjectionResult> Injection { get; init; } = new(ObservedFailure.NotApplicable);

    public bool IsAgentDown =>
        Items.Any(static item => item.Role == ObservedComponent.Client && item.WorkingCount < item.Pods.Count);

    public ObservedComponent? Injector => Items.FirstOrDefault(static item => item.Role == ObservedComponent.Injector);
}
