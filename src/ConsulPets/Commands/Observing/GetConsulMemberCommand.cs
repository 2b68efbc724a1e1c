using System.Management.Automation;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists the members in gossip, with their Raft role and Pod.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulMember", DefaultParameterSetName = ByPetSet)]
[OutputType(typeof(ConsulMember))]
public sealed class GetConsulMemberCommand : AgentCmdlet
{
    private readonly List<string> found = [];
    private readonly List<string?> sets = [];

    [Parameter(Position = 0)]
    [SupportsWildcards]
    [Alias("Node")]
    public string[]? Name { get; set; }

    [Parameter]
    public ConsulMemberStatus[]? Status { get; set; }

    [Parameter]
    public SwitchParameter Wan { get; set; }

    private protected override ConsulQuestions Questions() => new(Wan);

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
            ConsulMember member in members.Where(member =>
                names.Match(member.Name) && (Status is null || Status.Any(status => status.ToString() == member.Status))
            )
        )
        {
            await WriteAsync(member);
        }

        sets.Add(observation?.Workload.Name);
        found.AddRange(members.Select(static member => member.Name));
    }

    protected override async Task EndAsync()
    {
        // Without any member, there was another error.
        foreach (string missing in found.Count == 0 ? [] : new NamePatterns(Name).Missing(found))
        {
            Advice action = Advice.Run(
                "To list the members",
                $"Get-ConsulMember{(sets.Contains(missing) ? missing : null):-PetSet}"
            );
            await WriteErrorAsync(
                new ConsulPetsException(ErrorId.MemberNotFound, $"Consul has no member '{missing}'.", action, missing)
            );
        }
    }
}
