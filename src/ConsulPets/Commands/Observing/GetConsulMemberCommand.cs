using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists the members in gossip, with their Raft role and Pod.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulMember", DefaultParameterSetName = ByPetSet)]
[OutputType(typeof(ConsulMember))]
public sealed class GetConsulMemberCommand : AgentCmdlet
{
    private readonly List<string> foundNames = [];

    [Parameter(Position = 0)]
    [SupportsWildcards]
    [Alias("Node")]
    [ArgumentCompleter(typeof(PetCompleter))]
    public string[]? Name { get; set; }

    [Parameter(Position = 1, ParameterSetName = ByPetSet, ValueFromPipeline = true)]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public override PetSetReference? PetSet { get; set; }

    [Parameter]
    public ConsulMemberStatus[]? Status { get; set; }

    [Parameter]
    public SwitchParameter Wan { get; set; }

    private protected override ConsulReadOptions GetQuestions() => new(Wan);

    // If the names are those of pet sets, a fault of another set in the namespace must not fail the command.
    private protected override async Task ProcessSetsAsync(ClusterConnection cluster)
    {
        bool canNameSets = Name is { Length: > 0 } && PetSet is null && Session is null;
        IReadOnlyList<ObservedWorkload> sets = canNameSets ? await Resolver.FindPetSetsAsync(cluster, null) : [];
        ObservedWorkload[] namedSets = [.. sets.Where(set => FindNamesOf(set).Any())];
        if (namedSets.Length == 0 || Name!.Except(namedSets.SelectMany(FindNamesOf)).Any())
        {
            await base.ProcessSetsAsync(cluster);
            return;
        }

        foreach (ObservedWorkload set in namedSets)
        {
            await ReportErrorsAsync(() => ProcessAsync(cluster, set));
        }
    }

    private protected override async Task ProcessAsync(
        ConsulClient agent,
        ObservedConsul consul,
        PetSetObservation? observation
    )
    {
        IReadOnlyList<ConsulMember> members = observation?.ToMembers(Wan) ?? PetSetProjection.ToMembers(consul, Wan);
        if (consul.FilteredByAcls)
        {
            await WarnAsync(
                "The Consul ACLs hide some members. To see all, use -Token with a token that has node:read."
            );
        }

        // If no member has a name, the user might mean the pet set.
        string[] memberNames = [.. members.Select(static member => member.Name)];
        string[] setNames = observation is null
            ? []
            : [.. FindNamesOf(observation.Workload).Except(memberNames, StringComparer.OrdinalIgnoreCase)];
        var names = new NamePatterns(setNames.Length > 0 ? null : Name);
        await WriteAllAsync(members.Where(member => names.IsMatch(member.Name) && HasSelectedStatus(member)));
        foundNames.AddRange([.. memberNames, .. setNames]);
    }

    protected override async Task EndAsync()
    {
        // Without any member, there was another error.
        if (foundNames.Count == 0)
        {
            return;
        }

        foreach (string missingName in new NamePatterns(Name).FindMissing(foundNames))
        {
            string? setName = PetSet?.Name;
            Advice action = Advice.Run("To list the members", $"Get-ConsulMember{setName:-PetSet}{Address:-Address}");
            await WriteErrorAsync(
                new ConsulPetsException(
                    ErrorId.MemberNotFound,
                    $"Consul has no member '{missingName}'.",
                    action,
                    missingName
                )
            );
        }
    }

    /// <summary>Returns the values of -Name that are the name of a pet set.</summary>
    private IEnumerable<string> FindNamesOf(ObservedWorkload set) => (Name ?? []).Where(set.HasName);

    private bool HasSelectedStatus(ConsulMember member) =>
        Status is null || Status.Any(status => status.ToString() == member.Status);
}
