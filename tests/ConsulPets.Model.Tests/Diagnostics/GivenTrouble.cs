using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>Servers in trouble, and their evidence.</summary>
internal static class GivenTrouble
{
    public static ObservedContainer Container(
        int restarts = 3,
        string reason = "Error",
        string name = "consul",
        int secondsAgo = 5
    ) =>
        new(
            name,
            Ready: false,
            null,
            restarts,
            100 << 20,
            new(1, reason, Given.Now.AddSeconds(-secondsAgo), TimeSpan.FromSeconds(1))
        );

    public static PetSetObservation Crashing(
        this PetSetObservation set,
        string name,
        ObservedContainer? container = null
    ) =>
        set.Pod(name, pod =>
                pod with
                {
                    Ready = false,
                    Running = false,
                    Restarts = container?.Restarts ?? 3,
                    PhaseDetail = "back-off",
                    Containers = [container ?? Container()],
                }
            )
            .Is(name, ConsulMemberStatus.Failed)
            .Unhealthy(name);

    /// <summary>Makes servers run without being ready.</summary>
    public static PetSetObservation NotReadyFor(this PetSetObservation set, int seconds, params string[] names) =>
        names.Aggregate(set, (changed, name) =>
            changed.Pod(name, pod =>
                pod with
                {
                    Ready = false,
                    ReadyChanged = Given.Now.AddSeconds(-seconds),
                    Containers = [new("consul", false, Given.Now.AddHours(-1), 0, null, null)],
                }
            )
        );

    /// <summary>Lets each server report itself, with some settings.</summary>
    public static PetSetObservation Reporting(
        this PetSetObservation set,
        Func<string, Dictionary<string, string>> settings
    ) =>
        set with
        {
            Servers =
            [
                .. set.Consul!.Members.Select(member => new ObservedServer
                {
                    Pod = member.Name,
                    Peers = set.Pods.Count,
                    Member = member,
                    Leader = set.Consul.Leader?.Address,
                    TimeSinceLeaderContact = TimeSpan.Zero,
                    Settings = settings(member.Name),
                }),
            ],
        };

    public static Evidence Log(string pod, string text, string container = "consul") =>
        new()
        {
            Logs = [new(pod, container, LogTail.Parse(text.Split('\n').Select(static line => (Given.Now, line))))],
        };

    public static Cause? CauseOf(this PetSetObservation set, Evidence? evidence = null) =>
        Causes.Find(set, evidence ?? new());
}
