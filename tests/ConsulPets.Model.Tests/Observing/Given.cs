using System.Globalization;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Observing;

/// <summary>Healthy pet sets, and methods that return a copy with a problem.</summary>
internal static class Given
{
    public static readonly DateTimeOffset Now = new(2026, 11, 22, 20, 0, 0, TimeSpan.Zero);

    public static string Id(string name) => $"id-of-{name}";

    public static ObservedWorkload StatefulSet(int replicas = 3) =>
        new()
        {
            Name = "consul",
            Namespace = "default",
            Uid = "workload",
            Kind = PetSetKind.StatefulSet,
            Replicas = replicas,
            UpdateRevision = "new",
            ControllerIsCurrent = true,
            Image = "hashicorp/consul:1.21.4",
            ServiceName = "consul",
            ClaimTemplates = ["data"],
            Selector = "app=consul",
            Created = Now.AddHours(-2),
        };

    public static ObservedWorkload DaemonSet(int nodes = 3) =>
        StatefulSet(nodes) with
        {
            Name = "cattle",
            Kind = PetSetKind.DaemonSet,
            UpdateRevision = null,
            UpdatedPods = nodes,
            ClaimTemplates = [],
        };

    public static ObservedPod Pod(string name, string? ip = null) =>
        new()
        {
            Name = name,
            Uid = $"pod-{name}",
            Phase = "Running",
            Ready = true,
            Running = true,
            Node = "worker-1",
            PodIP = ip ?? $"10.244.0.{name[^1] % 200}",
            Image = "hashicorp/consul:1.21.4",
            Revision = "new",
            Claims = [$"data-{name}"],
            DataClaim = $"data-{name}",
            ConsulPort = new ConsulPort("http", 8500),
            Created = Now.AddHours(-1),
        };

    public static ObservedMember Member(
        string name,
        ConsulMemberStatus status = ConsulMemberStatus.Alive,
        string? id = null,
        string? address = null
    ) =>
        new(
            name,
            address ?? $"10.244.0.{name[^1] % 200}",
            8301,
            status,
            new Dictionary<string, string>
            {
                ["role"] = "consul",
                ["dc"] = "dc1",
                ["id"] = id ?? Id(name),
                ["build"] = "1.21.4:abcdef",
            },
            2
        );

    public static ObservedPeer Peer(string name, bool leader = false, bool voter = true, string? id = null) =>
        new(id ?? Id(name), name, "10.244.0.9:8300", leader, voter, "3", 100);

    public static ObservedServerHealth Health(string name, bool healthy = true, bool voter = true) =>
        new(Id(name), healthy, voter, Now.AddMinutes(-30));

    public static OperationRequest Request(OperationKind kind) => new() { Kind = kind, RunId = "run" };

    public static OperationState State(
        OperationKind kind,
        WorkloadShape written,
        int from = 0,
        int to = 0,
        string run = "run"
    ) =>
        new()
        {
            Kind = kind,
            Run = run,
            WrittenShape = written,
            FromReplicas = from,
            TargetReplicas = to,
        };

    /// <summary>Consul's defaults.</summary>
    public static AutopilotConfiguration Autopilot { get; } =
        new()
        {
            CleanupDeadServers = true,
            LastContactThreshold = TimeSpan.FromMilliseconds(200),
            MaxTrailingLogs = 250,
            MinQuorum = 0,
            ServerStabilizationTime = TimeSpan.FromSeconds(10),
            ModifyIndex = 4,
            Document = "{}",
        };

    /// <summary>What an operation observes before it starts.</summary>
    public static OperationObservation Observation(PetSetObservation? set = null) =>
        new()
        {
            Set = set ?? Healthy(),
            TemplateHash = "template-1",
            Autopilot = new AutopilotSettings(2, TimeSpan.FromSeconds(10)),
            LeavesOnTerminate = true,
        };

    public static PetSetObservation Healthy(int replicas = 3) =>
        Healthy(
            StatefulSet(replicas),
            [
                .. Enumerable
                    .Range(0, replicas)
                    .Select(static index => string.Create(CultureInfo.InvariantCulture, $"consul-{index}")),
            ]
        );

    public static PetSetObservation HealthyDaemonSet(params string[] names) => Healthy(DaemonSet(names.Length), names);

    private static PetSetObservation Healthy(ObservedWorkload workload, string[] names) =>
        new()
        {
            ObservedAt = Now,
            Context = "kind",
            Workload = workload,
            Pods = [.. names.Select(static name => Pod(name))],
            Claims =
                workload.Kind == PetSetKind.DaemonSet
                    ? []
                    : [.. names.Select(static (name, index) => Claim($"data-{name}", index))],
            Consul = new ObservedConsul
            {
                AnsweredBy = names.FirstOrDefault() ?? "none",
                Members = [.. names.Select(static name => Member(name))],
                Peers = [.. names.Select(static (name, index) => Peer(name, leader: index == 0))],
                Health = [.. names.Select(static name => Health(name))],
            },
        };

    public static ObservedClaim Claim(string name, int? ordinal) => new(name, ordinal, "Bound", false, $"claim-{name}");

    public static PetSetObservation Workload(
        this PetSetObservation observation,
        Func<ObservedWorkload, ObservedWorkload> change
    ) => observation with { Workload = change(observation.Workload) };

    public static PetSetObservation Consul(
        this PetSetObservation observation,
        Func<ObservedConsul, ObservedConsul> change
    ) => observation with { Consul = change(observation.Consul!) };

    public static PetSetObservation NoConsul(this PetSetObservation observation, string? problem = null) =>
        observation with
        {
            Consul = null,
            ConsulProblem = problem,
        };

    public static PetSetObservation Pod(
        this PetSetObservation observation,
        string name,
        Func<ObservedPod, ObservedPod> change
    ) => observation with { Pods = [.. observation.Pods.Select(pod => pod.Name == name ? change(pod) : pod)] };

    public static PetSetObservation WithoutPod(this PetSetObservation observation, string name) =>
        observation with
        {
            Pods = [.. observation.Pods.Where(pod => pod.Name != name)],
        };

    public static PetSetObservation Plus(this PetSetObservation observation, ObservedPod pod) =>
        observation with
        {
            Pods = [.. observation.Pods, pod],
        };

    public static PetSetObservation Plus(this PetSetObservation observation, ObservedClaim claim) =>
        observation with
        {
            Claims = [.. observation.Claims, claim],
        };

    public static PetSetObservation Plus(this PetSetObservation observation, ObservedMember member) =>
        observation.Consul(consul => consul with { Members = [.. consul.Members, member] });

    public static PetSetObservation Plus(this PetSetObservation observation, ObservedPeer peer) =>
        observation.Consul(consul => consul with { Peers = [.. consul.Peers!, peer] });

    public static PetSetObservation PlusWan(this PetSetObservation observation, ObservedMember member) =>
        observation.Consul(consul => consul with { WanMembers = [.. consul.WanMembers ?? [], member] });

    public static PetSetObservation Member(
        this PetSetObservation observation,
        string name,
        Func<ObservedMember, ObservedMember?> change
    ) =>
        observation.Consul(consul =>
            consul with
            {
                Members =
                [
                    .. consul
                        .Members.Select(member => member.Name == name ? change(member) : member)
                        .OfType<ObservedMember>(),
                ],
            }
        );

    public static PetSetObservation Is(this PetSetObservation observation, string name, ConsulMemberStatus status) =>
        observation.Member(name, member => member with { Status = status });

    public static PetSetObservation Peer(
        this PetSetObservation observation,
        string name,
        Func<ObservedPeer, ObservedPeer?> change
    ) =>
        observation.Consul(consul =>
            consul with
            {
                Peers =
                [
                    .. consul.Peers!.Select(peer => peer.Name == name ? change(peer) : peer).OfType<ObservedPeer>(),
                ],
            }
        );

    public static PetSetObservation LedBy(this PetSetObservation observation, string name) =>
        observation.Consul(consul =>
            consul with
            {
                Peers = [.. consul.Peers!.Select(peer => peer with { IsLeader = peer.Name == name })],
            }
        );

    /// <summary>Returns what a token without operator:read observes.</summary>
    public static PetSetObservation Denied(this PetSetObservation observation, string problem = "Permission denied") =>
        observation.Consul(consul =>
            consul with
            {
                Peers = null,
                Health = null,
                LeaderAddress = "10.244.0.9:8300",
                IsDenied = true,
                Problem = problem,
            }
        );

    /// <summary>Puts Pods on the previous revision.</summary>
    public static PetSetObservation Outdated(this PetSetObservation observation, params string[] names) =>
        names.Aggregate(observation, static (set, name) => set.Pod(name, static pod => pod with { Revision = "old" }));

    public static ObservedMember Tagged(this ObservedMember member, string tag, string value) =>
        member with
        {
            Tags = new Dictionary<string, string>(member.Tags) { [tag] = value },
        };

    public static PetSetObservation NoLeader(this PetSetObservation observation) =>
        observation.Consul(consul =>
            consul with
            {
                Peers = [.. consul.Peers!.Select(static peer => peer with { IsLeader = false })],
                PeersAreStale = true,
                Health = null,
                Problem = "no leader",
            }
        );

    public static PetSetObservation Unhealthy(this PetSetObservation observation, params string[] names) =>
        observation.Consul(consul =>
            consul with
            {
                Health =
                [
                    .. consul.Health!.Select(health =>
                        names.Any(name => health.Id == Id(name)) ? health with { Healthy = false } : health
                    ),
                ],
            }
        );
}
