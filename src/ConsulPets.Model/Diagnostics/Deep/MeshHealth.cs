using ConsulPets.Mesh;

namespace ConsulPets.Diagnostics;

/// <summary>
/// States what healthy means for the parts of a mesh: each custom resource is synced, and each API gateway and sidecar
/// is ready. The check 'Components' judges the parts of the Helm release.
/// </summary>
internal static class MeshHealth
{
    // Resources that are applied together can need each other, and the injector retries within seconds.
    private static readonly TimeSpan FirstSyncTime = TimeSpan.FromSeconds(30);

    /// <summary>Returns null if the mesh is healthy, or if only single applications are not.</summary>
    public static CheckVerdict? Check(MeshView view, PetSetObservation set)
    {
        IEnumerable<PodState> injectors =
            from pod in view.Injectors
            select new PodState(pod.Id.Namespace, pod.Id.Name, string.Empty, string.Empty)
            {
                Since = pod.Started ?? pod.UnreadySince ?? default,
            };
        CheckVerdict? resources = CheckResources(view, set, [.. injectors]);
        return resources is { Result: CheckResult.Warning } ? resources : CheckProxies(view) ?? resources;
    }

    /// <summary>Judges the custom resources by their status, without Consul's config entries.</summary>
    public static CheckVerdict CheckOnlyResources(CheckSubject subject, ObservedComponent injector)
    {
        Result<IReadOnlyList<MeshResource>> result = subject.Read(SetEvidence.Resources);
        if (!result.TryGet(out IReadOnlyList<MeshResource>? resources, out ObservedFailure? failure))
        {
            return CapacityChecks.SkipAsUnreadable(SetEvidence.Resources.Name, failure);
        }

        // Only the entry shows whether another datacenter applies the rules of a resource with a conflict.
        PetSetObservation set = subject.Observation;
        bool isOnlyDatacenter =
            subject.Find(SetEvidence.Wan) is { } wan && wan.Members.All(member => member.Datacenter == wan.Datacenter);
        MeshResource[] judgedResources = [.. resources.Where(resource => isOnlyDatacenter || !resource.HasConflict)];
        var view = new MeshView(set.ObservedAt, set.Consul?.Datacenter) { Resources = judgedResources };
        string summary = $"Found no fault in the status of {Phrases.Count(judgedResources.Length, "custom resource")}.";
        CheckVerdict verdict = CheckResources(view, set, [.. injector.LivePods]) ?? CheckVerdict.Passed(summary);
        bool hasUnjudgedResources = judgedResources.Length < resources.Count;
        return verdict
            .NameUnread("the resources whose entries another datacenter can manage", hasUnjudgedResources)
            .NameUnread("the rest of the mesh, which -Deep reads", isUnread: true);
    }

    public static string? DescribeBrokenSidecars(MeshView view) =>
        FindBrokenSidecars(view) is [_, ..] sidecars
            ? $"The sidecar is not ready in {MeshFaults.Describe(sidecars)}, which affects only these "
                + "applications. Test-ConsulService shows why."
            : null;

    // A Pod that has never had a node is not a fault of the mesh.
    private static MeshPod[] FindBrokenSidecars(MeshView view) =>
        [
            .. view
                .Pods.Where(static pod => pod is { Role: MeshRole.Sidecar, IsReady: false })
                .Where(static pod => HasStarted(pod) || !pod.LacksNode)
                .Where(pod => HasLastingFault(pod, hasWorkingPeer: true, view.Taken)),
        ];

    private static IEnumerable<MeshPod> FindBrokenGateways(MeshView view)
    {
        IEnumerable<MeshPod> gateways = view
            .Pods.Concat(view.Templates)
            .Where(static pod => pod is { Role: MeshRole.ApiGateway, IsTerminating: false });
        foreach (IGrouping<MeshWorkload, MeshPod> gateway in gateways.GroupBy(static pod => pod.Workload))
        {
            // A template only stands for a missing Pod, and an unready Pod has the better reason.
            MeshPod[] pods = [.. gateway.Except(view.Templates)];
            bool hasWorkingPod = pods.Any(static pod => pod.UnreadySince is null);
            IEnumerable<MeshPod> candidates = pods.Any(static pod => pod.UnreadySince is not null) ? pods : gateway;
            if (candidates.FirstOrDefault(pod => HasLastingFault(pod, hasWorkingPod, view.Taken)) is { } broken)
            {
                yield return broken;
            }
        }
    }

    private static bool HasStarted(MeshPod pod) => pod.Started is not null || pod.Restarts > 0;

    private static bool HasLastingFault(MeshPod pod, bool hasWorkingPeer, DateTimeOffset now)
    {
        if (pod.IsTerminating)
        {
            return false;
        }

        var state = new PodState(pod.Id.Namespace, pod.Id.Name, string.Empty, string.Empty)
        {
            IsReady = pod.UnreadySince is null,
            Crash = ContainerCrash.Find(pod.Containers, now),
            HasStarted = HasStarted(pod),
            IsOnUnreadyNode = pod.LacksNode,
            Since = PodHealth.FindStartOfState(pod.UnreadySince ?? now, pod.Started, pod.Restarts),
        };
        return PodHealth.HasLastingFault(state, hasWorkingPeer, now);
    }

    private static CheckVerdict? CheckProxies(MeshView view)
    {
        MeshPod[] gateways = [.. FindBrokenGateways(view)];
        if (gateways.Length > 0)
        {
            string names = Phrases.List(MeshFaults.GetWorkloadNames(gateways));
            return Warn($"A Pod of these API gateways is missing, is not ready, or keeps exiting: {names}.", gateways);
        }

        MeshPod[] sidecars = FindBrokenSidecars(view);
        bool hasWorkingSidecar = view.Pods.Any(static pod => pod is { Role: MeshRole.Sidecar, IsReady: true });
        bool isOneApplication = MeshFaults.GetWorkloadNames(sidecars).Length <= 1;
        return hasWorkingSidecar || isOneApplication || !view.HasAllPods
            ? null
            : Warn($"No sidecar of the mesh is ready. That affects {MeshFaults.Describe(sidecars)}.", sidecars);

        CheckVerdict Warn(string detail, MeshPod[] pods)
        {
            string kind = view.Templates.Contains(pods[0]) ? "Deployment" : "Pod";
            var first = new WorkloadId(kind, pods[0].Id.Namespace, pods[0].Id.Name);
            return CheckVerdict.Warning(detail, first.SuggestDescribe(), MeshFaults.GetWorkloadNames(pods));
        }
    }

    private static CheckVerdict? CheckResources(MeshView view, PetSetObservation set, PodState[] injectors)
    {
        MeshResource[] resources =
        [
            .. (view.Resources ?? []).Where(resource =>
                resource.IsOverdue(view.Taken)
                && !resource.IsAppliedElsewhere(EntryConflict.FindEntry(resource, view), view.Datacenter)
            ),
        ];
        if (resources.Length == 0)
        {
            return SkipUncomparedResources(view);
        }

        MeshResource first = resources.FirstOrDefault(static resource => resource.HasConflict) ?? resources[0];
        string[] names = [.. resources.Select(static resource => $"{resource}")];
        string? others = resources.Length > 1 ? $" Also not synced: {resources.Length - 1} more." : null;
        string problem = Describe(first, view) + others;
        if (first.HasConflict)
        {
            bool leavesGap = first.Kind == ResourceKind.Intentions && !EntryConflict.HasOtherOwner(first, view);
            string? gap = leavesGap ? " From then until the sync, neither denies traffic." : null;
            string advice = EntryConflict.Describe(first, view) + gap;
            return CheckVerdict.Warning($"{problem} {advice}", first.SuggestShow(), names);
        }

        // The injector tries again after an error of Consul, and a new injector first waits for its Lease.
        bool hasJustStarted = set
            .Pods.Select(static pod => (DateTimeOffset?)(pod.RunningSince ?? pod.Created))
            .Concat(injectors.Select(static injector => (DateTimeOffset?)injector.Since))
            .Any(start => view.Taken - start < InjectorLease.MaxTakeoverTime);
        if (hasJustStarted)
        {
            return CheckVerdict.Skipped($"{problem} A server or the injector has just started, so check again.");
        }

        if (resources.All(resource => view.Taken - resource.Since < FirstSyncTime))
        {
            return CheckVerdict.Skipped($"{problem} It is new, so check again.");
        }

        if (first.Reason is [_, ..])
        {
            return CheckVerdict.Warning($"{problem} Its status has the error.", first.SuggestShow(), names);
        }

        return injectors is [var injector, ..]
            ? CheckVerdict.Warning(
                $"{problem} The cause is not known. Search the log of the injector for its name.",
                new Suggestion.Show($"kubectl logs {injector.Name} --tail 200 --namespace {injector.Namespace}"),
                names
            )
            : CheckVerdict.Warning($"{problem} Found no Pod of the injector.", first.SuggestShow(), names);
    }

    private static string Describe(MeshResource resource, MeshView view)
    {
        if (resource.IsDeleting)
        {
            return $"The deletion of the {resource} does not finish, so its rules can still apply.";
        }

        if (resource.IsSynced is false)
        {
            return $"The {resource} is not synced ({resource.Reason}), so its rules do not apply.";
        }

        string problem = $"The injector has not set the condition 'Synced' of the {resource}";
        bool lacksRules = view.Entries is not null && !resource.Matches(EntryConflict.FindEntry(resource, view));
        return lacksRules ? $"{problem}, and its rules do not apply." : $"{problem}.";
    }

    private static CheckVerdict? SkipUncomparedResources(MeshView view)
    {
        string[] names =
        [
            .. (view.Resources ?? [])
                .Where(static resource => resource is { IsSynced: false, Kind.HasSameFields: false })
                .Select(static resource => $"{resource}"),
        ];
        return names.Length == 0
            ? null
            : CheckVerdict
                .Skipped($"Another datacenter manages the entries of these resources: {Phrases.List(names)}.")
                .NameUnread("whether it applies the same rules", isUnread: true);
    }
}
