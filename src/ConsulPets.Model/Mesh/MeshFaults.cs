using ConsulPets.Stale;

namespace ConsulPets.Mesh;

/// <summary>
/// Where Kubernetes and Consul disagree. A Pod that is starting or ending needs neither a token nor an instance.
/// </summary>
internal sealed record MeshFaults(MeshView View)
{
    public const int MaxNames = 10;

    /// <summary>The Pods of the injector, if all of them crash.</summary>
    public IReadOnlyList<MeshPod> CrashingInjectors { get; init; } = [];

    public IReadOnlyList<MeshPod> PodsWithoutToken { get; init; } = [];

    public IReadOnlyList<MeshPod> UnregisteredPods { get; init; } = [];

    /// <summary>Pods and templates.</summary>
    public IReadOnlyList<MeshPod> PodsWithoutCA { get; init; } = [];

    /// <summary>The resources that claim to be synced, although their entry is missing or differs.</summary>
    public IReadOnlyList<MeshResource> DriftedResources { get; init; } = [];

    /// <summary>
    /// The entries whose resource is gone. That is not a fault, because the resource can be in another Kubernetes
    /// cluster.
    /// </summary>
    public IReadOnlyList<string> Orphans { get; init; } = [];

    /// <summary>The Lease of the injector. Null if it was not read.</summary>
    public InjectorLease? Lease { get; init; }

    public bool HasFaults =>
        View.BrokenAuthMethods.Count
            + View.ServersWithOldDomain.Count
            + CrashingInjectors.Count
            + PodsWithoutToken.Count
            + UnregisteredPods.Count
            + PodsWithoutCA.Count
            + DriftedResources.Count
        > 0;

    public bool IsInjectorBroken =>
        CrashingInjectors
            .Concat(PodsWithoutToken)
            .Concat(PodsWithoutCA)
            .Any(static pod => pod.Role == MeshRole.Injector);

    /// <summary>Whether Consul lacks something that the injector writes when it starts.</summary>
    public bool NeedsSync => UnregisteredPods.Count + DriftedResources.Count > 0;

    public static MeshFaults Evaluate(MeshView view)
    {
        MeshPod[] startedPods =
        [
            .. view.Pods.Where(pod => pod.HasFinishedStartup(view.Taken) && !view.PodsWithoutService.Contains(pod.Id)),
        ];
        ILookup<string, LoginToken>? tokens = view.Tokens?.ToLookup(static token => token.Pod.FullName);
        ILookup<string, NamedPod>? instances = view.RegisteredPods?.ToLookup(static pod => pod.FullName);
        bool areAllInjectorsCrashing = view.Injectors.All(static pod => pod is { Started: null, Restarts: > 1 });
        var faults = new MeshFaults(view)
        {
            CrashingInjectors = areAllInjectorsCrashing ? [.. view.Injectors] : [],
            PodsWithoutToken = [.. startedPods.Where(pod => view.LogsInHere(pod) && LacksToken(pod, tokens))],
            UnregisteredPods = [.. startedPods.Where(pod => LacksInstance(pod, instances))],
            PodsWithoutCA = [.. view.Pods.Concat(view.Templates).Where(pod => LacksCA(pod, view.Trust))],
        };
        if (view is not { Resources: { } resources, Entries: { } entries })
        {
            return faults;
        }

        ILookup<string, MeshEntry> entriesById = entries.ToLookup(
            static entry => entry.Id,
            StringComparer.OrdinalIgnoreCase
        );
        IEnumerable<string> ownedIds = entries
            .Where(entry => entry.Owner is not null && entry.Owner == view.Datacenter)
            .Select(static entry => entry.Id);
        IEnumerable<MeshResource> differingResources = resources
            .Where(static resource => resource is { IsSynced: true, Kind.HasEntry: true })
            .Where(resource => !resource.Matches(entriesById[resource.EntryId].FirstOrDefault()));
        IEnumerable<string> declaredIds = resources.Select(static resource => resource.EntryId);
        IEnumerable<string> orphanedIds = ownedIds.Except(declaredIds, StringComparer.OrdinalIgnoreCase);
        return faults with { DriftedResources = [.. differingResources], Orphans = [.. orphanedIds] };
    }

    public static string[] GetWorkloadNames(IEnumerable<MeshPod> pods) =>
        [.. pods.OrderBy(static pod => pod.Role).Select(static pod => pod.Workload.ToString()).Distinct()];

    /// <summary>Returns "3 Pods of shop/web, shop/api".</summary>
    public static string Describe(IReadOnlyList<MeshPod> pods) =>
        $"{Phrases.Count(pods.Count, "Pod")} of {Phrases.List(GetWorkloadNames(pods), MaxNames)}";

    /// <summary>
    /// Returns the faults that an earlier view had too. Kubernetes and Consul cannot be read at the same moment.
    /// </summary>
    public MeshFaults ConfirmedBy(MeshFaults earlierFaults)
    {
        return this with
        {
            CrashingInjectors = Intersect(CrashingInjectors, earlierFaults.CrashingInjectors),
            PodsWithoutToken = Intersect(PodsWithoutToken, earlierFaults.PodsWithoutToken),
            UnregisteredPods = Intersect(UnregisteredPods, earlierFaults.UnregisteredPods),
            DriftedResources =
            [
                .. DriftedResources.IntersectBy(earlierFaults.DriftedResources.Select(GetRevisionKey), GetRevisionKey),
            ],
        };

        static MeshPod[] Intersect(IEnumerable<MeshPod> currentPods, IEnumerable<MeshPod> earlierPods) =>
            [.. currentPods.IntersectBy(earlierPods.Select(GetProcessKey), GetProcessKey)];

        static (NamedPod, DateTimeOffset?) GetProcessKey(MeshPod pod) => (pod.Id, pod.Started);

        static (string, long) GetRevisionKey(MeshResource resource) => (resource.ToString(), resource.Generation);
    }

    /// <summary>Returns a sentence for each kind of fault, with the cause first.</summary>
    public IEnumerable<string> DescribeFaults()
    {
        if (View.BrokenAuthMethods.Count > 0)
        {
            yield return "Pods cannot log in, because these auth methods are missing or from another installation: "
                + $"{Phrases.List(View.BrokenAuthMethods)}.";
        }

        if (View.ServersWithOldDomain.Count > 0)
        {
            yield return "Sidecars get no certificates, because these servers use the trust domain "
                + $"from before a restore: {Phrases.List(View.ServersWithOldDomain)}.";
        }

        if (CrashingInjectors is [var crashingPod, ..])
        {
            yield return $"The injector {crashingPod.Workload} keeps crashing, so no new Pod can join the mesh.";
        }

        if (PodsWithoutToken.FirstOrDefault(static pod => pod.Role == MeshRole.Injector) is { } injector)
        {
            yield return $"The injector {injector.Workload} has no valid token, so no new Pod can join the mesh, "
                + "and no custom resource syncs.";
        }

        MeshPod[] otherPods = [.. PodsWithoutToken.Where(static pod => pod.Role != MeshRole.Injector)];
        if (otherPods.Length > 0)
        {
            yield return $"Consul has no token for {Describe(otherPods)}.";
        }

        if (UnregisteredPods.Count > 0)
        {
            yield return $"Consul has no service instance for {Describe(UnregisteredPods)}.";
        }

        if (PodsWithoutCA.Count > 0)
        {
            yield return "These workloads lack the CA of the servers, so they cannot reconnect: "
                + $"{Phrases.List(GetWorkloadNames(PodsWithoutCA))}.";
        }

        if (DriftedResources.Count > 0)
        {
            string[] names = [.. DriftedResources.Select(static resource => $"{resource}")];
            yield return $"Consul differs from these resources, although they say 'Synced': {Phrases.List(names)}.";
        }
    }

    /// <summary>Returns what concerns only single applications, and what was not checked.</summary>
    /// <param name="withResources">Whether to name the resources that are not synced.</param>
    public IEnumerable<string> GetNotes(bool withResources = true)
    {
        MeshPod[] unselectedPods = [.. View.Pods.Where(pod => View.PodsWithoutService.Contains(pod.Id))];
        if (unselectedPods.Length > 0)
        {
            yield return $"No Kubernetes Service selects {Describe(unselectedPods)}, which affects only these "
                + "applications.";
        }

        MeshResource[] unsyncedResources =
        [
            .. (View.Resources ?? []).Where(resource => withResources && resource.IsSynced is false),
        ];
        if (unsyncedResources.Length > 0)
        {
            string[] descriptions = [.. unsyncedResources.Select(static resource => $"{resource} ({resource.Reason})")];
            yield return $"These resources are not synced: {Phrases.List(descriptions)}.";
        }

        string[] conflicts =
        [
            .. unsyncedResources
                .Where(static resource => resource.HasConflict)
                .Take(MaxNames)
                .Select(resource => EntryConflict.Describe(resource, View)),
        ];
        if (conflicts.Length > 0)
        {
            yield return $"The injector does not overwrite an entry that it has not written, "
                + $"so the rules of such a resource do not apply. {string.Join(' ', conflicts)} "
                + "Between a deletion and the next sync, neither the entry nor the resource denies any traffic.";
        }

        if (Orphans.Count > 0)
        {
            yield return "These config entries still work, although this cluster has no custom resource for them: "
                + $"{Phrases.List(Orphans)}. To keep their rules, create the resources again. "
                + "Deleting an entry ends its rules at once, even if another Kubernetes cluster has its resource.";
        }

        MeshPod[] podsToSkip = [.. View.Pods.Where(static pod => pod.HasNamelessToken)];
        if (podsToSkip.Length > 0)
        {
            yield return $"The tokens of {Describe(podsToSkip)} were not checked, because they do not name their Pod.";
        }

        if (View.UnreadParts.Count > 0)
        {
            bool needsRole = View.UnreadParts.Any(static read => read.Failure?.ErrorId == ErrorId.KubernetesForbidden);
            string parts = string.Join(", ", View.UnreadParts.Select(static read => read.Part));
            string? roleHint = needsRole
                ? " The ClusterRole in module/rights/mesh.yaml has the permissions for Kubernetes."
                : null;
            yield return $"Not checked: {parts}.{roleHint}";
        }
    }

    private static bool LacksToken(MeshPod pod, ILookup<string, LoginToken>? tokens)
    {
        if (tokens is null || pod.HasNamelessToken)
        {
            return false;
        }

        return !pod.LoginNames.SelectMany(name => tokens[name]).Any(pod.CanHold);
    }

    private static bool LacksInstance(MeshPod pod, ILookup<string, NamedPod>? instances)
    {
        if (instances is null || pod.Role is MeshRole.Injector or MeshRole.Component)
        {
            return false;
        }

        return !instances[pod.Id.FullName].Any(pod.Matches);
    }

    private static bool LacksCA(MeshPod pod, MeshTrust? trust) =>
        trust is not null && !pod.IsTerminating && pod.LacksCA(trust);
}
