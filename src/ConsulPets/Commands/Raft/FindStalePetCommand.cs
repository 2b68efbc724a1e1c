using System.Management.Automation;
using ConsulPets.Engine.Leftovers;
using ConsulPets.Engine.Raft;
using ConsulPets.Hosting;
using ConsulPets.Leftovers;

namespace ConsulPets.Commands;

/// <summary>Finds what servers and other Pods have left behind.</summary>
[Cmdlet(VerbsCommon.Find, "StalePet")]
[OutputType(typeof(StalePet))]
public sealed class FindStalePetCommand : PetSetListCmdlet
{
    private const string All = nameof(All);

    private static readonly string[] OfServers =
    [
        StalePetKind.Member,
        StalePetKind.RaftPeer,
        StalePetKind.WanMember,
        StalePetKind.Volume,
    ];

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
        All
    )]
    [ValidateNotNullOrEmpty]
    public string[] Kind { get; set; } = OfServers;

    [Parameter]
    public SwitchParameter SingleCluster { get; set; }

    [Parameter]
    [ValidateRange(2, 600)]
    public int IntervalSeconds { get; set; } = 5;

    private protected override async Task ProcessAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        string activity = $"Finding stale items of {set.FullName}";
        var interval = TimeSpan.FromSeconds(IntervalSeconds);
        var found = new List<StalePet>();
        if (OfServers.Any(IsWanted))
        {
            ShowProgress(activity, $"checking twice within {IntervalSeconds} seconds");
            found.AddRange(
                (await new StaleRemover(cluster).FindAsync(set, interval, StopToken)).Where(stale =>
                    IsWanted(stale.Kind)
                )
            );
            await WriteAllAsync(found);
        }

        string[] searched = [.. OfServers.Concat(LeftoverRules.Kinds).Where(IsWanted)];
        if (LeftoverRules.Kinds.Where(IsWanted).ToArray() is [_, ..] kinds)
        {
            var finder = new LeftoverFinder(Show(cluster, activity), kinds, SingleCluster);
            IReadOnlyList<StalePet> leftovers = await finder.FindAsync(set, interval, StopToken);
            found.AddRange(leftovers);
            await WriteAllAsync(leftovers);
            if (finder.TokenFailure is { } failure)
            {
                searched = [.. searched.Except([StalePetKind.Token])];
                await WriteErrorAsync(failure);
            }
        }

        if (searched.Length > 0)
        {
            string result = found.Count == 0 ? "nothing stale" : Phrases.Count(found.Count, "stale item");
            string? more = IsBound(nameof(Kind))
                ? null
                : "\nTo also find what application Pods have left in Consul, add -Kind All.";
            await InformAsync(
                $"Searched {set.FullName} for {string.Join(", ", searched)}, and found {result}.{more}",
                isLogged: true
            );
        }
    }

    // A row from Get-ConsulPetSet has the kind of its workload.
    private protected override bool WarnsAbout(string column) =>
        !column.Equals(nameof(Kind), StringComparison.OrdinalIgnoreCase) && base.WarnsAbout(column);

    private bool IsWanted(string kind) => Kind.Intersect([kind, All], StringComparer.OrdinalIgnoreCase).Any();
}
