using System.Text.Json.Nodes;

namespace ConsulPets.Operations;

/// <summary>
/// What an operation has changed temporarily, as far as a run knows. It follows the observations and the writes,
/// because a run that fails often cannot observe the set again.
/// </summary>
internal sealed record BorrowedSettings
{
    /// <summary>The most urgent selector of the latest observation.</summary>
    public TemporarySelector? Selector { get; private init; }

    private string? SelectorProblem { get; init; }

    /// <summary>The servers whose label keeps them out of Services, and that a patch can put back.</summary>
    private IReadOnlyList<string> OutsideServers { get; init; } = [];

    private IReadOnlyList<string> ServersWithLentCpu { get; init; } = [];

    private IReadOnlyList<string> WebhookWarnings { get; init; } = [];

    /// <summary>Null before the first observation.</summary>
    private bool? IsCleanupOff { get; init; }

    /// <summary>Null before the first observation.</summary>
    private bool? IsMigrationOff { get; init; }

    public BorrowedSettings After(OperationObservation observation)
    {
        OriginalSettings recorded = observation.State?.OriginalSettings ?? new OriginalSettings();
        bool isCleanupOff = IsCleanupOff ?? recorded.CleanupDeadServers;
        bool isMigrationOff = IsMigrationOff ?? recorded.UpgradeMigration;
        if (observation.Autopilot is { } autopilot)
        {
            isCleanupOff = recorded.CleanupDeadServers && !autopilot.CleanupDeadServers;
            isMigrationOff = recorded.UpgradeMigration && autopilot.DisableUpgradeMigration;
        }

        IEnumerable<ObservedPod> outsidePods = observation.Set.Pods.Where(pod =>
            pod is { IsOutsideService: true, HasServingLabel: false, Deleting: false }
            && ServiceMembership.CanReturn(observation, pod)
        );
        return this with
        {
            Selector = observation.Selector,
            OutsideServers = [.. outsidePods.Select(static pod => pod.Name)],
            ServersWithLentCpu =
            [
                .. observation
                    .Set.Pods.Where(static pod => pod is { HasLentCpu: true, Deleting: false })
                    .Select(static pod => pod.Name),
            ],
            WebhookWarnings = [.. ServiceMembership.GetWarnings(observation)],
            IsCleanupOff = isCleanupOff,
            IsMigrationOff = isMigrationOff,
        };
    }

    public BorrowedSettings After(StepOutcome outcome)
    {
        OperationStep step = outcome.Step;
        if (outcome.Error is not null)
        {
            return step.Kind == OperationStepKind.RestoreSelector
                ? this with
                {
                    SelectorProblem = outcome.Message,
                }
                : this;
        }

        return step switch
        {
            { Kind: OperationStepKind.PauseCleanup } => this with { IsCleanupOff = true },
            { Kind: OperationStepKind.ResumeCleanup } => this with { IsCleanupOff = false },
            { Kind: OperationStepKind.SetUpgradeMigration } => this with { IsMigrationOff = step.Number == 0 },
            { Kind: OperationStepKind.LeaveService, OnlyServer: null } => this with
            {
                OutsideServers = [.. OutsideServers.Union([step.Target])],
            },
            { Kind: OperationStepKind.ReturnToService } => this with
            {
                OutsideServers = [.. OutsideServers.Except([step.Target])],
            },
            { Kind: OperationStepKind.LendCpu } => this with
            {
                ServersWithLentCpu = [.. ServersWithLentCpu.Union([step.Target])],
            },
            { Kind: OperationStepKind.RestoreCpu } => this with
            {
                ServersWithLentCpu = [.. ServersWithLentCpu.Except([step.Target])],
            },
            _ => this,
        };
    }

    /// <summary>Returns a warning for each selector that Services still have when a run ends.</summary>
    public IEnumerable<string> GetSelectorWarnings(ObservedWorkload workload, IEnumerable<TemporarySelector> selectors)
    {
        string reason = SelectorProblem is null ? string.Empty : $"{Phrases.EndWithPeriod(SelectorProblem)} ";
        foreach (IGrouping<string, TemporarySelector> group in selectors.GroupBy(static selector => $"{selector}"))
        {
            TemporarySelector selector = group.First();
            string[] services = [.. group.Select(static selector => selector.Service)];
            yield return $"The command could not remove the temporary selector {selector} from "
                + $"{Phrases.NameServices(services)}. {selector.Risk} {reason}"
                + "With an account that can change Services, run: "
                + selector.CreateFix(services).ToCommandText(workload);
        }
    }

    /// <summary>Returns a warning for each server that still has lent CPU when a run ends.</summary>
    public IEnumerable<string> GetCpuWarnings() =>
        ServersWithLentCpu.Select(static server =>
            $"The command could not restore the CPU limit of {server}, which was raised for a restart. "
            + "The next update or restart restores it, if its account can resize Pods."
        );

    /// <summary>Returns a warning for each other setting that a failed or stopped run has not restored.</summary>
    public IEnumerable<string> GetFailureWarnings(ObservedWorkload workload)
    {
        List<string> warnings = [.. WebhookWarnings];
        foreach (string server in OutsideServers)
        {
            var fix = new Suggestion.Configure(
                $"kubectl patch pod {server} --type=merge --patch {CreateReturnPatch()}"
            );
            warnings.Add(
                $"The command could not put {server} back into the Services that select the label "
                    + $"'{ServiceLabel.Name}'. When that server works, run: {fix.ToCommandText(workload)}"
            );
        }

        if (IsCleanupOff == true)
        {
            var fix = new Suggestion.Configure($"Set-ConsulAutopilot {workload.Name} -CleanupDeadServers");
            warnings.Add(
                "The command could not turn 'CleanupDeadServers' on again, so Autopilot does not remove dead servers. "
                    + $"Unless you continue the operation, run: {fix.ToCommandText(workload)}"
            );
        }

        // With mixed versions, the migration would take the votes of the updated servers.
        if (IsMigrationOff == true)
        {
            warnings.Add(
                "Autopilot's upgrade migration stays off until you complete or undo the operation. If you do neither, "
                    + "wait until all servers run the same version, and run "
                    + "'consul operator autopilot set-config -disable-upgrade-migration=false' in a server's Pod."
            );
        }

        return warnings;
    }

    /// <summary>Returns the warning that replaces all others, whose fixes could disturb the next holder.</summary>
    public static string GetLostLeaseWarning(ObservedWorkload workload) =>
        Advice
            .Run(
                "The command lost its lock before it restored its temporary settings, so one server can get all "
                    + "requests of a Service, and 'CleanupDeadServers' can be off. Do not restore these settings "
                    + "yourself, because another command may be using them. If no other command is running, run "
                    + "your command again. To check the pet set",
                $"Test-ConsulPetSet {workload.Name}"
            )
            .Format(workload.Scope);

    private static string CreateReturnPatch()
    {
        var metadata = new JsonObject
        {
            ["annotations"] = new JsonObject { [ServiceLabel.OutsideAnnotation] = null },
            ["labels"] = new JsonObject { [ServiceLabel.Name] = ServiceLabel.ServingValue },
        };
        return new JsonObject { ["metadata"] = metadata }.ToJsonString();
    }
}
