using System.Management.Automation;
using ConsulPets.Engine.Stale;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Finds what servers and other Pods have left behind.</summary>
[Cmdlet(VerbsCommon.Find, "StalePet")]
[OutputType(typeof(StalePet))]
public sealed class FindStalePetCommand : PetSetListCmdlet
{
    /// <summary>Specifies what to search for. The default is what servers leave behind.</summary>
    [Parameter]
    [ValidateSet(
        StalePetKind.Member,
        StalePetKind.RaftPeer,
        StalePetKind.WanMember,
        StalePetKind.Volume,
        StalePetKind.Service,
        StalePetKind.Node,
        StalePetKind.Token,
        StalePetKind.Client,
        StaleFinder.All
    )]
    [ValidateNotNullOrEmpty]
    public string[] Kind { get; set; } = [.. StalePetKind.OfServers];

    [Parameter]
    public SwitchParameter SingleCluster { get; set; }

    [Parameter]
    [ValidateRange(2, 600)]
    public int IntervalSeconds { get; set; } = 5;

    private protected override async Task ProcessAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        ClusterConnection search = WithProgress(cluster, $"Finding stale items of {set.FullName}");
        var finder = new StaleFinder(search, Kind, SingleCluster, TimeSpan.FromSeconds(IntervalSeconds));
        await ReportErrorsAsync(async () =>
        {
            await foreach (IReadOnlyList<StalePet> items in finder.FindAsync(set, StopToken))
            {
                await WriteAllAsync(items);
            }
        });
        if (finder.DescribeResult(set, suggestsAll: !IsBound(nameof(Kind))) is { } result)
        {
            await InformAsync(result, isLogged: true);
        }
    }

    // A row from Get-ConsulPetSet has the kind of its workload.
    private protected override bool IsIgnoredColumn(string column) =>
        !column.Equals(nameof(Kind), StringComparison.OrdinalIgnoreCase) && base.IsIgnoredColumn(column);
}
