using System.Management.Automation;
using ConsulPets.Engine.Operations;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Operations;

namespace ConsulPets.Commands;

/// <summary>Turns on gossip encryption, TLS, and ACLs for a running pet set, one server at a time.</summary>
[Cmdlet(VerbsSecurity.Protect, "ConsulPetSet", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(ConsulPetSet))]
public sealed class ProtectConsulPetSetCommand : ChangeCmdlet
{
    [Parameter]
    [Alias("GossipEncryption")]
    public SwitchParameter Gossip { get; set; }

    [Parameter]
    public SwitchParameter Tls { get; set; }

    [Parameter]
    public SwitchParameter Acl { get; set; }

    [Parameter]
    public SwitchParameter Enforce { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    // Servers with new ACLs know only the token in the set's Secret.
    private protected override bool UsesTokenFromEnvironment => false;

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        string target = workload.FullName;
        var request = new ProtectionRequest(Features(), Enforce)
        {
            HasToken =
                Token is not null
                || (
                    CurrentSession() is { HasToken: true } session && $"{session.Namespace}/{session.PetSet}" == target
                ),
        };
        string features = ProtectionStages.Describe(request.Features);
        ClusterConnection shown = Show(cluster, $"Protecting {target}");
        var protector = new PetSetProtector(shown, new RolloutPreparer(shown, Force), workload, request);
        (ProtectionObservation observation, IReadOnlyList<ConsulPetStep> steps) = await protector.PlanAsync(StopToken);
        if (steps.Count > 0)
        {
            RolloutFinding found = await protector.CheckAsync(observation, StopToken);
            string[] reverted = await CheckControllerAsync(cluster, workload, [GitOpsRules.Template], Force);
            string[] notes =
            [
                .. await new PlainClientReader(cluster, observation.Set).DescribeAsync(StopToken),
                .. found.Notes,
                .. found.Risks,
                ProtectionAdvice.IsFinal,
            ];
            string question = $"{(Enforce ? "Require" : "Turn on")} {features} for {Describe(cluster, workload)}?";
            string plan = TableText.Plan(target, [.. found.Steps.Select(static step => step.Shown), .. steps]);
            if (
                !await ConfirmAsync(
                    plan,
                    question,
                    notes,
                    [.. ProtectionAdvice.Warnings(request, observation.Stages), .. reverted]
                )
            )
            {
                return;
            }

            await this.RecordAsync(cluster, workload, () => protector.RunAsync(CreateRunner, StepTimeout, StopToken));
        }

        PetSetObservation set = await cluster.Observer.ObserveAgainAsync(workload, default, StopToken);
        if (set.Workload.Protection is { } stages)
        {
            string next = Advice
                .Run("When all clients are ready", $"{stages.Command(workload.Name)} -Enforce")
                .In(workload.Scope);
            string clients = Indent([.. await new PlainClientReader(cluster, set).DescribeAsync(StopToken), next]);
            await WarnAsync($"{target} does not enforce {ProtectionStages.Describe(stages.Pending)} yet.{clients}");
        }

        string result =
            $"{target} "
            + $"{(set.Workload.Protection?.Pending.Intersect(request.Features).Any() == true ? "accepts" : "requires")} "
            + $"{features}.";
        await FinishAsync(cluster, workload, steps.Count == 0 ? $"Nothing to do: {result}" : result);

        OperationRunner CreateRunner(PreparedRollout stage, string purpose) =>
            new OperationProgress(this, $"Protecting {target} ({purpose})", stage.Plan).CreateRunner(cluster);
    }

    private static string Indent(IEnumerable<string> lines) =>
        string.Concat(lines.Select(static line => $"\n  {line}"));

    // If no switch is on, the result contains all features except those that are off, as in -Acl:$false.
    private SecurityFeature[] Features()
    {
        bool[] selected = [Gossip, Tls, Acl];
        SecurityFeature[] features =
        [
            .. ProtectionStages.Features.Where(feature =>
                Gossip || Tls || Acl ? selected[(int)feature] : !IsBound($"{feature}")
            ),
        ];
        return features.Length > 0
            ? features
            : throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                "No feature is selected.",
                "Specify -Gossip, -Tls, or -Acl.",
                PetSet
            );
    }
}
