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
        Assert.All(Seeds, static seed => Assert.Equal(2, MeasureMinVoters(seed, hasCommonLock: true)));

    [Fact]
    public void Some_history_loses_quorum_without_the_common_lock() =>
        Assert.Contains(Seeds, static seed => MeasureMinVoters(seed, hasCommonLock: false) < 2);

    private static int MeasureMinVoters(int seed, bool hasCommonLock)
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
                Failures = [],
            },
            null
        );
        OperationRequest restart = Given.Request(OperationKind.Restart);
        Operator[] operators =
        [
            .. Enumerable
                .Range(0, 2)
                .Select(setIndex => new Operator(
                    setIndex,
                    random.Percent(50)
                        ? restart
                        : restart with
                        {
                            NamedServers = [setIndex == 0 ? "consul-0" : "consul-2"],
                            NoWait = random.Percent(50),
                        }
                )),
        ];
        Operator? lockHolder = null;
        int minVoters = 3;
        while (
            minVoters >= 2
            && (
                !operators.All(static setOperator => setOperator.IsDone)
                || cluster.Pods.Any(static pod => pod.IsDeleting)
            )
        )
        {
            Assert.True(cluster.Now < 1000, "the restarts do not end");
            cluster.Tick();
            Operator nextOperator = operators[random.Next(2)];
            if (random.Percent(3))
            {
                // The command is killed, and its Leases expire.
                nextOperator.Pending = null;
                lockHolder = lockHolder == nextOperator ? null : lockHolder;
            }
            else if (!nextOperator.IsDone && (!hasCommonLock || lockHolder is null || lockHolder == nextOperator))
            {
                nextOperator.Act(cluster);
                lockHolder = hasCommonLock && !nextOperator.IsDone ? nextOperator : null;
            }

            minVoters = Math.Min(
                minVoters,
                cluster.Servers.Count(static server => server is { IsVoter: true, IsResponding: true })
            );
        }

        return minVoters;
    }

    private sealed class Operator(int setIndex, OperationRequest operation)
    {
        private OperationState? state;

        public OperationStep? Pending { get; set; }

        public bool IsDone { get; private set; }

        // Time passes between a decision and its write. After a refusal, the user tries again.
        public void Act(SimCluster cluster)
        {
            if (Pending is not { } step)
            {
                OperationObservation clusterObservation = cluster.Observe(null, null);
                (ObservedWorkload workload, IReadOnlyList<ObservedPod> pods) = ExtractSet(
                    clusterObservation.Set,
                    setIndex
                );
                PetSetObservation setObservation = clusterObservation.Set with
                {
                    Workload = workload,
                    Pods = pods,
                    Neighbors = [ExtractSet(clusterObservation.Set, 1 - setIndex)],
                };
                Pending = OperationPlanner
                    .Decide(operation, clusterObservation with { Set = setObservation, State = state })
                    .Step;
                return;
            }

            Pending = null;
            state = step.State ?? state;
            IsDone = step.Kind == OperationStepKind.ReleaseOperation;
            cluster.Write(step with { State = null });
        }

        private static ObservedNeighbor ExtractSet(PetSetObservation clusterObservation, int setIndex)
        {
            ObservedWorkload workload = clusterObservation.Workload with
            {
                FirstOrdinal = 2 * setIndex,
                Replicas = 2 - setIndex,
            };
            return new(
                workload,
                [.. clusterObservation.Pods.Where(pod => workload.IncludesOrdinal(pod.FindOrdinal(workload)!.Value))]
            );
        }
    }
}
