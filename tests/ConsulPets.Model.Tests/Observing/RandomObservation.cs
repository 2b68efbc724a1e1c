using System.Globalization;

namespace ConsulPets.Model.Tests.Observing;

/// <summary>Random observations. They can contradict themselves.</summary>
internal static class RandomObservation
{
    private static readonly string[] DaemonSetPodNames =
    [
        "cattle-bcdfg",
        "cattle-hjklm",
        "cattle-npqrs",
        "cattle-wkhkr",
        "cattle-24567",
    ];
    private static readonly string[] UnrelatedNames =
    [
        "vm-1",
        "other-3",
        "consul-01",
        "consul-x",
        "cattle-aeiou",
        "cattle-bcdf",
        "consul-east-4",
        "web-7",
    ];

    public static void ForEach(int count, Action<PetSetObservation> check)
    {
        for (int seed = 0; seed < Tier.Cases(count); seed++)
        {
            PetSetObservation observation = Create(new Random(seed));
            try
            {
                check(observation);
            }
            catch (Exception exception)
            {
                throw new InvalidOperationException(
                    string.Create(CultureInfo.InvariantCulture, $"seed {seed}: {exception.Message}"),
                    exception
                );
            }
        }
    }

    public static PetSetObservation Create(Random random)
    {
        bool isDaemonSet = random.Next(3) == 0;
        ObservedWorkload workload = (isDaemonSet ? Given.DaemonSet() : Given.StatefulSet()) with
        {
            Replicas = random.Next(6),
            FirstOrdinal = random.Next(4) == 0 ? 2 : 0,
            HostNetwork = random.Next(5) == 0,
            ControllerIsCurrent = random.Next(6) != 0,
        };
        string[] podNames = isDaemonSet
            ? DaemonSetPodNames
            :
            [
                .. Enumerable
                    .Range(0, 8)
                    .Select(static index => string.Create(CultureInfo.InvariantCulture, $"consul-{index}")),
            ];
        string[] names = [.. podNames, .. UnrelatedNames];
        ObservedPod[] pods =
        [
            .. podNames
                .Where(_ => random.Next(2) == 0)
                .Select(name =>
                    Given.Pod(name, DrawAddress(random)) with
                    {
                        Running = random.Next(4) != 0,
                        Ready = random.Next(3) != 0,
                        Deleting = random.Next(8) == 0,
                        AgentNodeId = random.Next(4) == 0 ? DrawId(random, names) : null,
                        Revision = random.Next(5) == 0 ? "old" : "new",
                        Created = Given.Now.AddSeconds(-random.Next(300)),
                        Claims = random.Next(3) == 0 ? [] : [$"data-{name}"],
                    }
                ),
        ];
        return new PetSetObservation
        {
            ObservedAt = Given.Now,
            Workload = workload,
            Pods = pods,
            Claims = isDaemonSet ? [] : DrawClaims(random),
            Consul = random.Next(8) == 0 ? null : DrawConsul(random, names),
        };
    }

    private static List<ObservedClaim> DrawClaims(Random random)
    {
        var claims = new List<ObservedClaim>();
        for (int ordinal = 0; ordinal < 8; ordinal++)
        {
            if (random.Next(2) == 0)
            {
                string name = string.Create(CultureInfo.InvariantCulture, $"data-consul-{ordinal}");
                claims.Add(Given.Claim(name, ordinal) with { Deleting = random.Next(6) == 0 });
            }
        }

        return claims;
    }

    private static ObservedConsul DrawConsul(Random random, string[] names)
    {
        ObservedMember[] members =
        [
            .. names
                .Where(_ => random.Next(2) == 0)
                .Select(name =>
                    Given.Member(
                        name,
                        (ConsulMemberStatus)random.Next(5),
                        random.Next(5) == 0 ? DrawId(random, names) : null,
                        DrawAddress(random)
                    )
                ),
        ];
        string[] peers = [.. names.Where(_ => random.Next(3) == 0)];
        int leaderIndex = random.Next(-1, peers.Length);
        // These queries are lazy, so they draw random numbers only if the observation includes them.
        IEnumerable<ObservedMember> wanMembers = names
            .Where(_ => random.Next(3) == 0)
            .Select(name => Given.Member($"{name}.dc1", (ConsulMemberStatus)random.Next(5), Given.Id(name)));
        IEnumerable<ObservedPeer> raftPeers = peers.Select(
            (name, index) =>
                Given.Peer(name, index == leaderIndex, random.Next(5) != 0) with
                {
                    Name = members.Any(member => member.Name == name) ? name : "(unknown)",
                }
        );
        IEnumerable<ObservedServerHealth> health = peers
            .Where(_ => random.Next(6) != 0)
            .Select(name => Given.Health(name, random.Next(3) != 0));
        return new ObservedConsul
        {
            AnsweredBy = "consul-0",
            Members = members,
            WanMembers = random.Next(2) == 0 ? null : [.. wanMembers],
            Peers = random.Next(8) == 0 ? null : [.. raftPeers],
            PeersAreStale = random.Next(6) == 0,
            Health = random.Next(4) == 0 ? null : [.. health],
            FilteredByAcls = random.Next(6) == 0,
        };
    }

    private static string DrawId(Random random, string[] names) => Given.Id(names[random.Next(names.Length)]);

    private static string DrawAddress(Random random) =>
        string.Create(CultureInfo.InvariantCulture, $"10.244.0.{random.Next(6)}");
}
