using ConsulPets.Operations;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

public sealed class KilledOperationScenario(ITestOutputHelper output)
{
    private static readonly Dictionary<OperationStepKind, string> NotTested = new()
    {
        [OperationStepKind.RestoreSelector] = "needs the loss of a Pod that is outside its Service",
        [OperationStepKind.JoinGossip] =
            "changes nothing in Kubernetes, and needs a server that is reported as leaving: see LeavingScenario",
        [OperationStepKind.AcceptVolumes] = "needs servers that stopped hours ago: see SuspendScenario",
        [OperationStepKind.SetUpgradeMigration] = "needs Consul Enterprise: see UpgradeScenario",
        [OperationStepKind.Rejoin] = "needs a Consul that drops writes while it starts: see SlowStartScenario",
        [OperationStepKind.RemoveRaftPeer] = "Raft removes a server that leaves: only a fault leaves a peer behind",
    };

    /// <summary>Each operation is killed after each kind of write, and the same command continues it.</summary>
    [SandboxFact]
    public void Same_command_continues_an_operation_whose_process_was_killed()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "killed");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        using var writer = new SteadyWriter(ns, "consul-0", "consul-1", "consul-2");
        var killedAfter = new HashSet<string>();
        void RunAndKill(string command, int servers, int replacements)
        {
            using var pods = new PodWatch(ns, servers);
            List<string> kinds = KilledProcess.RunToEnd(ns, command, nameof(OperationStepKind.ReleaseOperation));
            output.WriteLine($"{command}: killed after {string.Join(", ", kinds)}");
            killedAfter.UnionWith(kinds);
            pods.AssertReplaced(replacements);
        }

        // The leader comes last. Only if that breaks the order of the StatefulSet, the operation makes all kinds of
        // writes. A leader that can transfer leadership never breaks the order.
        bool keepsOrder = ns.Cluster.TransfersLeadership;
        shell.MakeFollower("consul-0");
        RunAndKill("Update-ConsulPetSet consul -ReplacePods -Image $other", 3, 1);
        shell.WaitUntilStable();
        string previous = shell.Servers()["consul-1"].Text("NodeId");
        RunAndKill("Reset-ConsulPet consul-1 -PetSet consul", 0, 0);
        Assert.NotEqual(previous, shell.Servers()["consul-1"].Text("NodeId"));
        shell.WaitUntilStable();
        if (Tier.IsAll)
        {
            RunAndKill("Restart-ConsulPetSet consul", 3, 1);
            shell.WaitUntilStable();
            RunAndKill("Resize-ConsulPetSet consul 5", 3, 0);
            RunAndKill("Suspend-ConsulPetSet consul", 0, 0);
            RunAndKill("Resume-ConsulPetSet consul", 0, 0);
            shell.WaitUntilStable();
        }

        RunAndKill("Resize-ConsulPetSet consul 1 -VolumePolicy Delete", 1, 0);
        Assert.False(ns.HasOperation());
        Assert.Equal("Healthy", shell.WaitUntilStable().Text("Status"));
        writer.AssertNothingLost();
        Assert.Empty(
            Enum.GetValues<OperationStepKind>()
                .Except(NotTested.Keys)
                .Except([keepsOrder ? OperationStepKind.SetOnDelete : OperationStepKind.TransferLeadership])
                .Except(InPlaceScenario.Writes)
                .Except(CheapestWayScenario.Writes)
                .Except(CpuLoanScenario.Writes)
                .Select(static kind => kind.ToString())
                .Except(killedAfter)
        );
    }
}
