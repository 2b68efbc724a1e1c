using System.Management.Automation;
using System.Net;
using ConsulPets.Completion;
using ConsulPets.Engine.Security;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Security;

namespace ConsulPets.Commands;

/// <summary>Creates a policy, a token, and the Secret through which an application gets that token.</summary>
[Cmdlet(VerbsCommon.New, "ConsulToken", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.Medium)]
[OutputType(typeof(ConsulToken))]
public sealed class NewConsulTokenCommand : TokenCmdlet
{
    [Parameter(Mandatory = true, Position = 0)]
    public string Name { get; set; } = string.Empty;

    [Parameter(Position = 1, ValueFromPipeline = true)]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public override PetSetReference? PetSet { get; set; }

    [Parameter]
    [ValidateNotNull]
    public string[] ReadKey { get; set; } = [];

    [Parameter]
    [ValidateNotNull]
    public string[] WriteKey { get; set; } = [];

    [Parameter]
    [ValidateNotNull]
    public string[] Service { get; set; } = [];

    [Parameter]
    public SwitchParameter Lock { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    [AllowEmptyString]
    public string? Rules { get; set; }

    [Parameter]
    [ValidateNotNull]
    public ConsulTokenPurpose? For { get; set; }

    [Parameter]
    [ArgumentCompleter(typeof(NamespaceCompleter))]
    [ValidateNotNullOrEmpty]
    public string[]? SecretNamespace { get; set; }

    [Parameter]
    [ConsulDuration]
    [ValidateNotNull]
    public TimeSpan? ExpiresIn { get; set; }

    protected override async Task ProcessAsync()
    {
        Resolver.CheckInput(PetSet);
        var request = new TokenRequest(Name)
        {
            ReadKeys = ReadKey,
            WriteKeys = WriteKey,
            Services = Service,
            HoldsLocks = Lock,
            Rules = Rules,
            Purpose = For,
            SecretNamespaces = SecretNamespace ?? [],
            Lifetime = ExpiresIn,
        };
        request.Check()?.Throw(Name);
        (ClusterConnection cluster, PetSetObservation set) = await OpenSetAsync("Creating a token for");
        await (
            For == ConsulTokenPurpose.Dns ? EnableDnsAsync(cluster, set, request) : CreateAsync(cluster, set, request)
        );
    }

    private async Task CreateAsync(ClusterConnection cluster, PetSetObservation set, TokenRequest request)
    {
        TokenRules.CheckAcls(set)?.Throw(set.Workload.FullName);
        var creator = new TokenCreator(cluster, set, request);
        TokenPlan plan = await creator.PlanAsync(StopToken);
        (ConsulToken Token, string Secret)? result = null;
        if (TokenOutline.GetSteps(plan).Count == 0)
        {
            result = await creator.RunAsync(plan, StopToken);
        }
        else if (await ConfirmChangeAsync(cluster, set, plan))
        {
            await creator.LockAsync(plan, ChangeAsync, StopToken);
        }

        if (result is not var (token, secret))
        {
            return;
        }

        await NotifyAsync(string.Join('\n', TokenOutline.DescribeResult(plan, set.Workload, creator.HasCA)));
        bool returnsSecret = request.SecretNamespaces.Count == 0 && !IsWhatIf();
        await WriteAsync(
            returnsSecret ? token with { Token = new NetworkCredential(null, secret).SecurePassword } : token
        );

        async Task ChangeAsync(TokenPlan currentPlan)
        {
            bool isConfirmed = TokenOutline.Includes(plan, currentPlan);
            if (!isConfirmed && !await ConfirmChangeAsync(cluster, set, currentPlan))
            {
                return;
            }

            await this.RunWithEventsAsync(cluster, set.Workload, RunAsync, Name);
            plan = currentPlan;

            async Task RunAsync() => result = await creator.RunAsync(currentPlan, StopToken);
        }
    }

    private async Task<bool> ConfirmChangeAsync(ClusterConnection cluster, PetSetObservation set, TokenPlan plan)
    {
        if (!await ConfirmAsync(cluster, set, plan, TokenOutline.GetSteps(plan)))
        {
            return false;
        }

        return TokenOutline.FindQuestion(plan) is not { } question || await AskAsync(question);
    }

    private async Task EnableDnsAsync(ClusterConnection cluster, PetSetObservation set, TokenRequest request)
    {
        string target = set.Workload.FullName;
        DnsAccess dns = await DnsAccess.OpenAsync(cluster, set, StopToken);
        if (await dns.IsAnsweringAsync(StopToken))
        {
            await NotifyAsync($"Nothing to do: the servers of {target} already answer DNS queries.");
            return;
        }

        TokenRules.CheckAcls(set)?.Throw(target);
        DnsMethod method = await dns.ChooseMethodAsync(StopToken);
        var creator = new TokenCreator(cluster, set, request);
        TokenPlan plan = await creator.PlanAsync(StopToken);
        ConsulPetStep dnsStep = DnsRules.GetStep(method, set.Workload);
        if (!await ConfirmAsync(cluster, set, plan, [.. TokenOutline.GetSteps(plan), dnsStep]))
        {
            return;
        }

        if (method == DnsMethod.Anonymous && !await AskAsync(DnsRules.AnonymousQuestion))
        {
            return;
        }

        ConsulToken token = null!;
        await this.RunWithEventsAsync(
            cluster,
            set.Workload,
            () => creator.LockAsync(plan, EnableAsync, StopToken),
            Name
        );
        await NotifyAsync(DnsRules.DescribeResult(method, set.Workload));
        await WriteAsync(token);

        async Task EnableAsync(TokenPlan currentPlan)
        {
            (token, string secret) = await creator.RunAsync(currentPlan, StopToken);
            await dns.EnableAsync(method, Name, secret, StopToken);
        }
    }

    // PowerShell does not ask before it creates a token, but it must ask before it takes access or opens the catalog.
    private async Task<bool> AskAsync(string question)
    {
        bool isConfirmed =
            MyInvocation.BoundParameters.GetValueOrDefault("Confirm") is SwitchParameter { IsPresent: false };
        return isConfirmed
            || await PromptAsync(() => ShouldContinue(PlainText.Sanitize(question), MyInvocation.MyCommand.Name));
    }

    private Task<bool> ConfirmAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        TokenPlan plan,
        IReadOnlyList<ConsulPetStep> steps
    )
    {
        string action = plan.Existing.OwnTokens.Any() ? "Change" : "Create";
        return ConfirmAsync(
            TableText.FormatPlan(set.Workload.FullName, steps),
            $"{action} the token '{Name}' of {DescribePetSet(cluster, set.Workload)}?",
            TokenOutline.DescribeRuleChanges(plan),
            []
        );
    }
}
