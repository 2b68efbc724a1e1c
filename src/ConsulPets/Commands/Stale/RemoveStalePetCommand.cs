using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Stale;
using ConsulPets.Hosting;
using ConsulPets.Stale;

namespace ConsulPets.Commands;

/// <summary>
/// Removes what servers and other Pods have left behind. It searches for the items, or takes them from Find-StalePet.
/// </summary>
[Cmdlet(
    VerbsCommon.Remove,
    "StalePet",
    SupportsShouldProcess = true,
    ConfirmImpact = ConfirmImpact.High,
    DefaultParameterSetName = nameof(PetSet)
)]
[OutputType(typeof(StalePet))]
public sealed partial class RemoveStalePetCommand : ClusterCmdlet
{
    private readonly List<StalePet> staleItems = [];
    private readonly List<ConsulMember> members = [];

    // Without the validation, an empty result of Find-StalePet as the argument would select all stale items.
    [Parameter(Position = 0, ValueFromPipeline = true, ParameterSetName = nameof(PetSet))]
    [Alias("Name")]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [ValidateNotNull]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    [Parameter(ParameterSetName = nameof(PetSet))]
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

    [Parameter(ParameterSetName = nameof(PetSet))]
    [Parameter(ParameterSetName = nameof(Member))]
    public SwitchParameter SingleCluster { get; set; }

    [Parameter(ParameterSetName = nameof(PetSet))]
    [Parameter(ParameterSetName = nameof(Member))]
    [ValidateRange(2, 600)]
    public int IntervalSeconds { get; set; } = 5;

    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true, ParameterSetName = nameof(InputObject))]
    [ValidateNotNullOrEmpty]
    public StalePet[] InputObject { get; set; } = [];

    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true, ParameterSetName = nameof(Member))]
    [ValidateNotNullOrEmpty]
    public ConsulMember[] Member { get; set; } = [];

    [Parameter]
    public SwitchParameter IncludeVolume { get; set; }

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    protected override object? ErrorTarget => (object?)PetSet ?? MyInvocation.MyCommand.Name;

    protected override async Task ProcessAsync()
    {
        if (ParameterSetName == nameof(InputObject))
        {
            staleItems.AddRange(InputObject);
        }
        else if (ParameterSetName == nameof(Member))
        {
            members.AddRange(Member);
        }
        else
        {
            await SearchSetAsync();
        }
    }

    protected override async Task EndAsync()
    {
        List<ConsulMember> keptMembers = [];
        foreach (var membersOfSet in members.GroupBy(static member => GetSetKey(member, member.PetSet)))
        {
            await ReportErrorsAsync(async () => keptMembers.AddRange(await SearchMembersAsync([.. membersOfSet])));
        }

        foreach (var itemsOfSet in staleItems.GroupBy(static item => GetSetKey(item, item.PetSet)))
        {
            await ReportErrorsAsync(() => RemoveAsync([.. itemsOfSet.Distinct()]));
        }

        // Each set of a Consul cluster lists all members, but a member is stale only for its own set.
        keptMembers.RemoveAll(member => staleItems.Exists(item => StaleMembers.IsMatch(item, member)));
        foreach (var membersOfSet in keptMembers.GroupBy(static member => GetSetKey(member, member.PetSet)))
        {
            await ReportErrorsAsync(() => ReportKeptMembersAsync([.. membersOfSet]));
        }

        if (removedItems.Count + alreadyRemovedCount > 0 && !PassThru)
        {
            await NotifyAsync(DescribeResult());
        }
    }

    // A row from Get-ConsulPetSet has the kind of its workload. SearchSetAsync refuses any other kind.
    private protected override bool IsIgnoredColumn(string column) =>
        !column.Equals(nameof(Kind), StringComparison.OrdinalIgnoreCase) && base.IsIgnoredColumn(column);

    private static (string?, string?, string?, string?) GetSetKey(ClusterObject item, string? petSet) =>
        (item.KubeConfig, item.Context, item.Namespace, petSet);

    private async Task<(ClusterConnection Cluster, ObservedWorkload Set)> OpenSetAsync(ClusterObject item, string name)
    {
        Resolver.UseLocationOf(item);
        ClusterConnection cluster = await OpenAsync();
        string namespaceName = Resolver.ResolveNamespace(cluster, null);
        return (cluster, await cluster.Observer.GetWorkloadAsync(namespaceName, name, StopToken));
    }

    private StaleFinder CreateFinder(ClusterConnection cluster, ObservedWorkload set, string[] kinds) =>
        new(
            WithProgress(cluster, $"Finding stale items of {set.FullName}"),
            kinds,
            SingleCluster,
            TimeSpan.FromSeconds(IntervalSeconds)
        );

    private async Task SearchSetAsync()
    {
        // With -PetSet or -Kind, PowerShell binds only the location of a piped item, which would select all items.
        if (MyInvocation.ExpectingInput && (PetSet is null || WasSpecified(nameof(PetSet))))
        {
            throw ErrorRecords.InvalidArgument(
                "The command cannot use the object from the pipeline.",
                "Pipe a pet set. Or pipe results of Find-StalePet or Get-ConsulMember, and omit -PetSet and -Kind.",
                MyInvocation.MyCommand.Name
            );
        }

        string? rowKind = PetSet?.Columns?.GetValueOrDefault(nameof(Kind));
        if (!string.IsNullOrWhiteSpace(rowKind) && !Enum.TryParse<PetSetKind>(rowKind, ignoreCase: true, out _))
        {
            throw ErrorRecords.InvalidArgument(
                $"The column 'Kind' does not select what the command removes, so it would not remove only '{rowKind}'.",
                "Remove the column, or run the command in ForEach-Object and pass its value to -Kind.",
                PetSet
            );
        }

        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload set = await Resolver.FindOnePetSetAsync(cluster, PetSet);
        StaleFinder finder = CreateFinder(cluster, set, Kind);
        await foreach (IReadOnlyList<StalePet> items in finder.FindAsync(set, StopToken))
        {
            staleItems.AddRange(items);
        }

        await InformAsync(finder.DescribeResult(set, suggestsAll: !IsBound(nameof(Kind)))!, isLogged: true);
    }

    /// <summary>Selects the members that a search finds stale, and returns the other members.</summary>
    private async Task<List<ConsulMember>> SearchMembersAsync(List<ConsulMember> candidates)
    {
        if (candidates[0].PetSet is not { } setName)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                "The members were read from an address. Only Kubernetes can prove that their Pods are gone.",
                "Get the members with Get-ConsulMember -PetSet.",
                candidates[0]
            );
        }

        int leftCount = candidates.RemoveAll(StaleMembers.IsClientThatLeft);
        if (leftCount > 0)
        {
            await InformAsync(
                $"Skipped {Phrases.Count(leftCount, "client")} with the status Left. "
                    + "Consul has removed the services of such a client, and forgets its name by itself.",
                isLogged: true
            );
        }

        if (candidates.Count == 0)
        {
            return [];
        }

        (ClusterConnection cluster, ObservedWorkload set) = await OpenSetAsync(candidates[0], setName);
        StaleFinder finder = CreateFinder(cluster, set, StaleMembers.GetKinds(candidates));
        await foreach (IReadOnlyList<StalePet> items in finder.FindAsync(set, StopToken))
        {
            staleItems.AddRange(items.Where(item => candidates.Exists(member => StaleMembers.IsMatch(item, member))));
        }

        return candidates;
    }

    private async Task ReportKeptMembersAsync(ConsulMember[] keptMembers)
    {
        (ClusterConnection cluster, ObservedWorkload set) = await OpenSetAsync(keptMembers[0], keptMembers[0].PetSet!);
        var questions = new ConsulReadOptions(Wan: true, EveryAgent: true);
        PetSetObservation observation = await cluster.Observer.ObserveAsync(set, questions, StopToken);
        foreach (ConsulMember member in keptMembers)
        {
            if (StaleMembers.FindRefusal(member, observation) is { } refusal)
            {
                await WriteErrorAsync(refusal.ToException(member));
            }
            else
            {
                alreadyRemovedCount++;
            }
        }
    }
}
