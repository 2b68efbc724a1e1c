namespace ConsulPets.Model.Tests.Observing;

/// <summary>Sets before their first election, and sets that only look like them.</summary>
internal static class GivenNewSet
{
    public static readonly DateTimeOffset Installed = Given.Now.AddMinutes(-20);

    /// <summary>Three servers run since the installation, and have neither data nor a leader.</summary>
    public static PetSetObservation Unelected()
    {
        PetSetObservation set = Given.Healthy().NoLeader().Consul(static consul => consul with { Peers = [] });
        set = set with
        {
            Workload = set.Workload with { Created = Installed },
            Claims =
            [
                .. set.Claims.Select(static claim => claim with { Created = Installed, Volume = $"pvc-{claim.Uid}" }),
            ],
        };
        return set.Pods.Aggregate(set, static (changed, pod) => changed.RunsEmpty(pod.Name, Installed));
    }

    public static PetSetObservation RunsEmpty(this PetSetObservation set, string name, DateTimeOffset created) =>
        set.Pod(name, pod =>
                pod with
                {
                    Ready = false,
                    Running = true,
                    Node = "worker-1",
                    PhaseDetail = null,
                    Created = created,
                    ReadyChanged = created,
                    Containers = [new("consul", false, created.AddSeconds(2), 0, null, null)],
                }
            )
            .Reports(GivenServers.Empty(name));

    /// <summary>No node has accepted the Pod.</summary>
    public static PetSetObservation Pending(this PetSetObservation set, string name, DateTimeOffset created) =>
        set.Pod(name, pod =>
                pod with
                {
                    Ready = false,
                    Running = false,
                    Node = null,
                    Phase = "Pending",
                    PhaseDetail = "2 node(s) didn't satisfy existing pods anti-affinity rules",
                    Created = created,
                    ReadyChanged = null,
                    Containers = [],
                }
            )
            .Silent(name);

    /// <summary>Consul has ended at each start of the Pod.</summary>
    public static PetSetObservation NeverStarts(this PetSetObservation set, string name) =>
        set.Pod(name, static pod =>
                pod with
                {
                    Running = false,
                    Restarts = 5,
                    PhaseDetail = "back-off",
                    Containers = [Diagnostics.GivenTrouble.Container(restarts: 5)],
                }
            )
            .Silent(name);

    public static PetSetObservation Reports(this PetSetObservation set, ObservedServer server) =>
        set with
        {
            Servers = [.. set.Silent(server.Pod).Servers, server],
        };

    public static PetSetObservation Silent(this PetSetObservation set, string name) =>
        set with
        {
            Servers = [.. set.Servers.Where(server => server.Pod != name)],
        };

    public static PetSetObservation ClaimOf(
        this PetSetObservation set,
        string name,
        Func<ObservedClaim, ObservedClaim> change
    ) => set with { Claims = [.. set.Claims.Select(claim => claim.Name == $"data-{name}" ? change(claim) : claim)] };
}
