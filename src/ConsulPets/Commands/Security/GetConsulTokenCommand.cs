using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Security;
using ConsulPets.Hosting;
using ConsulPets.Security;

namespace ConsulPets.Commands;

/// <summary>Lists the ACL tokens of a pet set with what they allow, and without their secrets.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulToken")]
[OutputType(typeof(ConsulToken))]
public sealed class GetConsulTokenCommand : TokenCmdlet
{
    [Parameter(Position = 0)]
    [SupportsWildcards]
    [ValidateNotNullOrEmpty]
    public string[]? Name { get; set; }

    [Parameter(Position = 1, ValueFromPipeline = true)]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public override PetSetReference? PetSet { get; set; }

    [Parameter]
    public SwitchParameter IncludeLogin { get; set; }

    protected override async Task ProcessAsync()
    {
        Resolver.CheckInput(PetSet);
        (ClusterConnection cluster, PetSetObservation set) = await OpenSetAsync("Reading");
        TokenRules.CheckAcls(set)?.Throw(set.Workload.FullName);
        var reader = new TokenReader(cluster, set);
        IReadOnlyList<AclToken> tokens = await reader.ListAsync(StopToken);
        bool hidesLogins = !IncludeLogin && tokens.Any(static token => token.AuthMethod is not null);
        HashSet<string> hiddenMethods = hidesLogins ? await reader.ReadPodLoginMethodsAsync(StopToken) : [];
        var names = new NamePatterns(Name);
        AclToken[] matches = [.. tokens.Where(IsSelected)];
        await WriteAllAsync(await reader.DescribeAsync(matches, StopToken));

        string[] foundNames =
        [
            .. matches.SelectMany(static token => new[] { TokenNames.GetDisplayName(token), token.AccessorID }),
        ];
        foreach (string name in names.FindMissing(foundNames))
        {
            await WriteErrorAsync(TokenRules.RefuseMissing(set.Workload, name).ToException(set.Workload.FullName));
        }

        bool IsSelected(AclToken token)
        {
            if (Name is not null && Name.Contains(token.AccessorID, StringComparer.OrdinalIgnoreCase))
            {
                return true;
            }

            bool isHidden = token.AuthMethod is { } method && hiddenMethods.Contains(method);
            return !isHidden && names.IsMatch(TokenNames.GetDisplayName(token));
        }
    }
}
