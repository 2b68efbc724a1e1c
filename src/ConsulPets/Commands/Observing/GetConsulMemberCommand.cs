using System.Management.Automation;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists the members in gossip, with their Raft role and Pod.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulMember", DefaultParameterSetName = ByPetSet)]
[OutputType(typeof(ConsulMember))]
public sealed class GetConsulMemberCommand : AgentCmdlet
{
    private readonly List<string> memberNames = [];
    private readonly List<string?> setNames = [];

    [Parameter(Position = 0)]
    [SupportsWildcards]
    [Alias("Node")]
    public string[]? Name { get; set; }

    [Parameter]
    public ConsulMemberStatus[]? Status { get; set; }

    [Parameter]
    public SwitchParameter Wan { get; set; }

    private protected override ConsulReadOptions GetQuestions() => new(Wan);

    private protected override async Task ProcessAsync(
        ConsulClient agent,
        ObservedConsul consul,
        PetSetObservation? observation
    )
    {
        var names = new NamePatterns(Name);
        IReadOnlyList<ConsulMember> members = observation?.ToMembers(Wan) ?? PetSetProjection.ToMembers(consul, Wan);
        if (consul.FilteredByAcls)
        {
            await WarnAsync(
                "The Consul ACLs hide some members. To see all, use -Token with a token that has node:read."
            );
        }

        foreach (
            ConsulMember member in members.Where(member => names.IsMatch(member.Name) && HasSelectedStatus(member))
        )
        {
            await WriteAsync(member);
        }

        setNames.Add(observation?.Workload.Name);
        memberNames.AddRange(members.Select(static member => member.Name));
    }

    protected override async Task EndAsync()
    {
        // Without any member, there was another error.
        if (memberNames.Count == 0)
        {
            return;
        }

        foreach (string missingName in new NamePatterns(Name).FindMissing(memberNames))
        {
            string? setName = setNames.Contains(missingName) ? missingName : null;
            Advice action = Advice.Run("To list the members", $"Get-ConsulMember{setName:-PetSet}");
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

    private bool HasSelectedStatus(ConsulMember member) =>
        Status is null || Status.Any(status => status.ToString() == member.Status);
}
