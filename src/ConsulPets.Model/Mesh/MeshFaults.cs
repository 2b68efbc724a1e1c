using ConsulPets.Leftovers;

namespace ConsulPets.Mesh;

/// <summary>
/// Where Kubernetes and Consul disagree. A Pod that is starting or ending needs neither a token nor an instance.
/// </summary>
internal sealed record MeshFaults(MeshView View)
{
    public const int MostNames = 10;

    /// <summary>The Pods of the injector, if all of them crash.</summary>
    public IReadOnlyList<MeshPod> Crashing { get; init; } = [];

    public IReadOnlyList<MeshPod> WithoutToken { get; init; } = [];

    public IReadOnlyList<MeshPod> Unregistered { get; init; } = [];

    /// <summary>Pods and templates.</summary>
    public IReadOnlyList<MeshPod> WithoutCA { get; init; } = [];

    /// <summary>The resources that claim to be synced, although their entry is missing or differs.</summary>
    public IReadOnlyList<MeshResource> Differing { get; init; } = [];

    /// <summary>
    /// The entries whose resource is gone. That is not a fault, because the resource can be in another Kubernetes
    /// cluster.
    /// </summary>
    public IReadOnlyList<string> Orphans { get; init; } = [];

    public bool Exist =>
        View.BrokenLogins.Count
            + View.WithOldDomain.Count
            + Crashing.Count
            + WithoutToken.Count
            + Unregistered.Count
            + WithoutCA.Count
            + Differing.Count
        > 0;

    public bool IsInjectorBroken =>
        Crashing.Concat(WithoutToken).Concat(WithoutCA).Any(static pod => pod.Role == MeshRole.Injector);

    /// <summary>Whether Consul lacks something that the injector writes when it starts.</summary>
    public bool NeedsSync => Unregistered.Count + Differing.Count > 0;

    public static MeshFaults Of(MeshView view)
    {
        MeshPod[] settled = [.. view.Pods.Where(pod => pod.IsSettled(view.Taken) && !view.Unselected.Contains(pod.Id))];
        ILookup<string, LoginToken>? tokens = view.Tokens?.ToLookup(static token => token.Pod.FullName);
        ILookup<string, NamedPod>? instances = view.Registered?.ToLookup(static pod => pod.FullName);
        var faults = new MeshFaults(view)
        {
            Crashing = view.Injectors.All(static pod => pod is { Started: null, Restarts: > 1 })
                ? [.. view.Injectors]
                : [],
            WithoutToken =
            [
                .. settled.Where(pod => view.LogsInHere(pod) && tokens is not null && LacksToken(pod, tokens)),
            ],
            Unregistered =
            [
                .. settled.Where(pod =>
                    pod.Role is not (MeshRole.Injector or MeshRole.Component)
                    && instances?[pod.Id.FullName].Any(pod.Is) == false
                ),
            ],
            WithoutCA =
            [
                .. view
                    .Pods.Concat(view.Templates)
                    .Where(pod => !pod.IsEnding && view.Trust is { } trust && pod.Lacks(trust)),
            ],
        };
        if (view is not { Resources: { } resources, Entries: { } entries })
        {
            return faults;
        }

        ILookup<string, MeshEntry> stored = entries.ToLookup(
            static entry => entry.Id,
            StringComparer.OrdinalIgnoreCase
        );
        IEnumerable<string> owned = entries
            .Where(entry => entry.Owner is not null && entry.Owner == view.Datacenter)
            .Select(static entry => entry.Id);
        return faults with
        {
            Differing =
            [
                .. resources.Where(resource =>
                    resource.IsSynced == true && !resource.Matches(stored[resource.EntryId].FirstOrDefault())
                ),
            ],
            Orphans =
            [
                .. owned.Except(
                    resources.Select(static resource => resource.EntryId),
                    StringComparer.OrdinalIgnoreCase
                ),
            ],
        };
    }

    public static string[] Workloads(IEnumerable<MeshPod> pods) =>
        [.. pods.OrderBy(static pod => pod.Role).Select(static pod => pod.Workload.ToString()).Distinct()];

    /// <summary>Returns "3 Pods of shop/web, shop/api".</summary>
    public static string Describe(IReadOnlyList<MeshPod> pods) =>
        $"{Phrases.Count(pods.Count, "Pod")} of {Phrases.List(Workloads(pods), MostNames)}";

    /// <summary>
    /// Returns the faults that an earlier view had too. Kubernetes and Consul cannot be read at the same moment.
    /// </summary>
    public MeshFaults ConfirmedBy(MeshFaults earlier)
    {
        return this with
        {
            Crashing = Both(Crashing, earlier.Crashing),
            WithoutToken = Both(WithoutToken, earlier.WithoutToken),
            Unregistered = Both(Unregistered, earlier.Unregistered),
            Differing = [.. Differing.IntersectBy(earlier.Differing.Select(Revision), Revision)],
        };

        static MeshPod[] Both(IEnumerable<MeshPod> now, IEnumerable<MeshPod> before) =>
            [.. now.IntersectBy(before.Select(Process), Process)];

        static (NamedPod, DateTimeOffset?) Process(MeshPod pod) => (pod.Id, pod.Started);

        static (string, long) Revision(MeshResource resource) => (resource.ToString(), resource.Generation);
    }

    /// <summary>Returns a sentence for each kind of fault, with the cause first.</summary>
    public IEnumerable<string> Sentences()
    {
        if (View.BrokenLogins.Count > 0)
        {
            yield return "Pods cannot log in, because these auth methods are missing or from another installation: "
                + $"{Phrases.List(View.BrokenLogins)}.";
        }

        if (View.WithOldDomain.Count > 0)
        {
            yield return "Sidecars get no certificates, because these servers use the trust domain from before a restore: "
                + $"{Phrases.List(View.WithOldDomain)}.";
        }

        if (Crashing is [var crashing, ..])
        {
            yield return $"The injector {crashing.Workload} keeps crashing, so no new Pod can join the mesh.";
        }

        if (WithoutToken.FirstOrDefault(static pod => pod.Role == MeshRole.Injector) is { } injector)
        {
            yield return $"The injector {injector.Workload} has no valid token, so no new Pod can join the mesh, "
                + "and no custom resource syncs.";
        }

        if (WithoutToken.Where(static pod => pod.Role != MeshRole.Injector).ToArray() is [_, ..] others)
        {
            yield return $"Consul has no token for {Describe(others)}.";
        }

        if (Unregistered.Count > 0)
        {
            yield return $"Consul has no service instance for {Describe(Unregistered)}.";
        }

        if (WithoutCA.Count > 0)
        {
            yield return "These workloads lack the CA of the servers, so they cannot reconnect: "
                + $"{Phrases.List(Workloads(WithoutCA))}.";
        }

        if (Differing.Count > 0)
        {
            yield return "Consul differs from these resources, although they say 'Synced': "
                + $"{Phrases.List([.. Differing.Select(static resource => $"{resource}")])}.";
        }
    }

    /// <summary>Returns what concerns only single applications, and what was not checked.</summary>
    public IEnumerable<string> Notes()
    {
        if (View.Pods.Where(pod => View.Unselected.Contains(pod.Id)).ToArray() is [_, ..] unselected)
        {
            yield return $"No Kubernetes Service selects {Describe(unselected)}.";
        }

        if (
            View
                .Resources?.Where(static resource => resource.IsSynced == false)
                .Select(static resource => $"{resource} ({resource.Reason})")
                .ToArray()
            is [_, ..] unsynced
        )
        {
            yield return $"These resources are not synced: {Phrases.List(unsynced)}.";
        }

        if (
            View.Resources?.Any(static resource =>
                resource is { IsSynced: false, Reason: "ExternallyManagedConfigError" or "MigrationFailedError" }
            ) == true
        )
        {
            yield return "The injector does not overwrite an entry that it has not written. "
                + "Unless another datacenter manages it, delete the entry. Until the resource syncs, "
                + "none of its rules apply, including those that deny traffic.";
        }

        if (Orphans.Count > 0)
        {
            yield return "These config entries apply, although this cluster has no custom resource for them: "
                + $"{Phrases.List(Orphans)}. Create the resources again, or delete the entries.";
        }

        if (View.Pods.Where(pod => pod.HasNamelessToken).ToArray() is [_, ..] nameless)
        {
            yield return $"The tokens of {Describe(nameless)} were not checked, because they do not name their Pod.";
        }

        if (View.Unread.Count > 0)
        {
            bool needsRole = View.Unread.Any(static one => one.Failure?.ErrorId == ErrorId.KubernetesForbidden);
            yield return $"Not checked: {string.Join(", ", View.Unread.Select(static one => one.Part))}."
                + (
                    needsRole ? " The ClusterRole in module/rights/mesh.yaml has the permissions for Kubernetes." : null
                );
        }
    }

    private static bool LacksToken(MeshPod pod, ILookup<string, LoginToken> tokens) =>
        !pod.HasNamelessToken && !pod.LoginNames.SelectMany(name => tokens[name]).Any(pod.CanHold);
}
