using System.Management.Automation;
using ConsulPets.Engine.Stale;
using ConsulPets.Hosting;
using ConsulPets.Stale;

namespace ConsulPets.Commands;

/// <summary>Finds what servers and other Pods have left behind.</summary>
[Cmdlet(VerbsCommon.Find, "StalePet")]
[OutputType(typeof(StalePet))]
public sealed class FindStalePetCommand : PetSetListCmdlet
{
    private const string All = nameof(All);

    private static readonly string[] ServerKinds =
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
    public string[] Kind { get; set; } = ServerKinds;

    [Parameter]
    public SwitchParameter SingleCluster { get; set; }

    [Parameter]
    [ValidateRange(2, 600)]
    public int IntervalSeconds { get; set; } = 5;

    private protected override async Task ProcessAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        string activity = $"Finding stale items of {set.FullName}";
        var interval = TimeSpan.FromSeconds(IntervalSeconds);
        var staleItems = new List<StalePet>();
        if (ServerKinds.Any(IsSelected))
        {
            ShowProgress(activity, $"checking twice within {IntervalSeconds} seconds");
            IEnumerable<StalePet> serverItems = await new StaleRemover(cluster).FindAsync(set, interval, StopToken);
            staleItems.AddRange(serverItems.Where(item => IsSelected(item.Kind)));
            await WriteAllAsync(staleItems);
        }

        string[] searchedKinds = [.. ServerKinds.Concat(LeftoverRules.Kinds).Where(IsSelected)];
        string[] leftoverKinds = [.. LeftoverRules.Kinds.Where(IsSelected)];
        if (leftoverKinds.Length > 0)
        {
            var finder = new LeftoverFinder(WithProgress(cluster, activity), leftoverKinds, SingleCluster);
            IReadOnlyList<StalePet> leftovers = await finder.FindAsync(set, interval, StopToken);
            staleItems.AddRange(leftovers);
            await WriteAllAsync(leftovers);
            if (finder.TokenFailure is { } failure)
            {
                searchedKinds = [.. searchedKinds.Except([StalePetKind.Token])];
                await WriteErrorAsync(failure);
            }
        }

        if (searchedKinds.Length > 0)
        {
            string result = staleItems.Count == 0 ? "nothing stale" : Phrases.Count(staleItems.Count, "stale item");
            string? hint = IsBound(nameof(Kind))
                ? null
                : "\nTo also find what application Pods have left in Consul, add -Kind All.";
            await InformAsync(
                $"Searched {set.FullName} for {string.Join(", ", searchedKinds)}, and found {result}.{hint}",
                isLogged: true
            );
        }
    }

    // A row from Get-ConsulPetSet has the kind of its workload.
    private protected override bool IsIgnoredColumn(string column) =>
        !column.Equals(nameof(Kind), StringComparison.OrdinalIgnoreCase) && base.IsIgnoredColumn(column);

    private bool IsSelected(string kind) => Kind.Intersect([kind, All], StringComparer.OrdinalIgnoreCase).Any();
}
