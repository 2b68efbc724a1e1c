using ConsulPets.Tests.Contract;

namespace ConsulPets.Tests.Hazards;

public sealed class HazardTests
{
    public static TheoryData<string> Hazards => [.. HazardTable.Rows.Select(static hazard => hazard.Name)];

    public static TheoryData<string, string, int> Cells()
    {
        var cells = new TheoryData<string, string, int>();
        foreach (Hazard hazard in HazardTable.Rows)
        {
            foreach ((int index, Cell cell) in hazard.Cells.Index().Where(static entry => entry.Item is TestedCell))
            {
                Array.ForEach(cell.Commands, command => cells.Add(hazard.Name, command, index));
            }
        }

        return cells;
    }

    [Theory]
    [MemberData(nameof(Hazards))]
    public void Each_command_that_changes_something_has_a_cell(string hazard)
    {
        IEnumerable<string> changing = ExportedCommands
            .Cmdlets.Select(static cmdlet => cmdlet.Name)
            .Where(static name => ExportedCommands.Attribute(name).SupportsShouldProcess);
        IEnumerable<string> filled = Row(hazard)
            .Cells.SelectMany(static cell => cell.Commands)
            .Select(static command => command.Split(' ')[0]);
        Assert.Equal(changing.Order(), filled.Distinct().Order());
    }

    [Theory]
    [MemberData(nameof(Cells))]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Command_does_what_its_cell_says(string hazard, string command, int cell)
    {
        await using HazardSet set = await HazardSet.StartAsync();
        ((TestedCell)Row(hazard).Cells[cell]).Run(set, Row(hazard), command);
    }

    private static Hazard Row(string name) => HazardTable.Rows.Single(hazard => hazard.Name == name);
}
