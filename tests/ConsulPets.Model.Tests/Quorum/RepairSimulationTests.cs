using ConsulPets.Model.Tests.Simulation;
using ConsulPets.Quorum;
using Xunit.Abstractions;

namespace ConsulPets.Model.Tests.Quorum;

public class RepairSimulationTests(ITestOutputHelper output)
{
    private static readonly uint Histories = (uint)Tier.Cases(1000);

    [Fact]
    public void No_repair_starts_a_second_cluster_or_overwrites_newer_data()
    {
        var events = new Dictionary<string, int>();
        for (ulong seed = 1; seed <= Histories; seed++)
        {
            IReadOnlyList<string> history = new RepairSimulation(seed, []).Run();
            output.WriteLine(seed > 3 ? string.Empty : string.Join('\n', history));
            foreach (string kind in history.Select(static happening => happening[7..].Split(' ')[0]))
            {
                events[kind] = events.GetValueOrDefault(kind) + 1;
            }
        }

        output.WriteLine(string.Join('\n', events.Select(static entry => $"{entry.Value} {entry.Key}")));
        Assert.Equal((int)Histories, events["done"]);
        Assert.Superset(
            new HashSet<string>([
                nameof(QuorumRepairStep.SetBootstrapExpect),
                nameof(QuorumRepairStep.StartRepair),
                nameof(QuorumRepairStep.WritePeersFile),
                nameof(QuorumRepairStep.RemovePeersFile),
                nameof(QuorumRepairStep.RestartServer),
                nameof(QuorumRepairStep.EndRepair),
            ]),
            events.Keys.ToHashSet()
        );
    }

    [Fact]
    public void Servers_that_the_user_calls_lost_by_mistake_break_a_rule()
    {
        SimBreach breach = Assert.Throws<SimBreach>(static () =>
        {
            for (ulong seed = 1; seed <= Histories; seed++)
            {
                new RepairSimulation(seed, ["consul-0", "consul-1", "consul-2", "consul-3", "consul-4"]).Run();
            }
        });
        output.WriteLine(breach.Message);
    }
}
