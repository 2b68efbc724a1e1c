using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>
/// Two operators restart two sets of one Consul cluster. The last of three simulated servers belongs to the second set.
/// </summary>
public class TwoOperatorTests
{
    private static readonly IEnumerable<int> Seeds = Enumerable.Range(1, Tier.Cases(500));

    [Fact]
    public void Common_lock_keeps_two_voters_in_every_history() =>
        Assert.All(Seeds, static seed => Assert.Equal(2, FewestVoters(seed, hasCommonLock: true)));

    [Fact]
    public void Some_history_loses_quorum_without_the_common_lock() =>
        Assert.Contains(Seeds, static seed => FewestVoters(seed, hasCommonLock: false) < 2);

    private static int FewestVoters(int seed, bool hasCommonLock)
    {
        var random = new SimRandom((ulong)seed);
        var cluster = new SimCluster(
            new SimScenario
            {
                Seed = (ulong)seed,
                Size = 3,
                MinQuorum = 2,
                CanTransfer = random.Percent(50),
                LeavesOnTerminate = random.Percent(50),
                CleansUpDeadServers = random.Percent(50),
                Operations = [],
                Adversary = [],
            },
            null
        );
        OperationRequest restart = Given.Request(OperationKind.Restart);
        Operator[] operators =
        [
            .. Enumerable
                .Range(0, 2)
                .Select(set => new Operator(
                    set,
                    random.Percent(50)
                        ? restart
                        : restart with
                        {
                            Pets = [set == 0 ? "consul-0" : "consul-2"],
                            NoWait = random.Percent(50),
                        }
                )),
        ];
        Operator? holder = null;
        int fewest = 3;
        while (
            fewest >= 2 && (!operators.All(static one => one.IsDone) || cluster.Pods.Any(static pod => pod.IsDeleting))
        )
        {
            Assert.True(cluster.Now < 1000, "the restarts do not end");
            cluster.Tick();
            Operator next = operators[random.Next(2)];
            if (random.Percent(3))
            {
                // The command is killed, and its Leases expire.
                next.Pending = null;
                holder = holder == next ? null : holder;
            }
            else if (!next.IsDone && (!hasCommonLock || (holder ??= next) == next))
            {
                next.Act(cluster);
                holder = next.IsDone ? null : holder;
            }

            fewest = Math.Min(
                fewest,
                cluster.Servers.Count(static server => server is { IsVoter: true, Answers: true })
            );
        }

        return fewest;
    }

    private sealed class Operator(int set, OperationRequest operation)
    {
        private OperationState? state;

        public OperationStep? Pending { get; set; }

        public bool IsDone { get; private set; }

        // Time passes between a decision and its write. After a refusal, the user tries again.
        public void Act(SimCluster cluster)
        {
            if (Pending is not { } step)
            {
                OperationObservation all = cluster.Observe(null, null);
                (ObservedWorkload workload, IReadOnlyList<ObservedPod> pods) = Part(all.Set, set);
                PetSetObservation own = all.Set with
                {
                    Workload = workload,
                    Pods = pods,
                    Neighbors = [Part(all.Set, 1 - set)],
                };
                Pending = OperationPlanner.Decide(operation, all with { Set = own, State = state }).Step;
                return;
            }

            (Pending, state, IsDone) = (null, step.State ?? state, step.Kind == OperationStepKind.ReleaseOperation);
            cluster.Write(step with { State = null });
        }

        private static ObservedNeighbor Part(PetSetObservation all, int number)
        {
            ObservedWorkload workload = all.Workload with { FirstOrdinal = 2 * number, Replicas = 2 - number };
            return new(workload, [.. all.Pods.Where(pod => workload.Wants(pod.OrdinalIn(workload)!.Value))]);
        }
    }
}
