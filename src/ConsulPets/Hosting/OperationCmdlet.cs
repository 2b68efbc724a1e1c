using System.Management.Automation;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Formatting;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Hosting;

/// <summary>A command that changes a pet set one server at a time. If it is interrupted, the same command continues.</summary>
public abstract class OperationCmdlet : OnePetSetCmdlet
{
    /// <summary>Continues although someone else changed the pet set after an interrupted run. All safety checks still apply.</summary>
    [Parameter]
    public SwitchParameter Force { get; set; }

    /// <summary>Specifies how many seconds the command waits for one step.</summary>
    [Parameter]
    [Alias("Timeout")]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 300;

    /// <summary>Returns the pet set when the operation is complete.</summary>
    [Parameter]
    public SwitchParameter PassThru { get; set; }

    /// <summary>The operation in three forms, for example "Restarting", "Restarted", and "restart".</summary>
    private protected abstract (string Active, string Completed, string Noun) Terms { get; }

    /// <summary>Whether the plan shows the age of the newest backup.</summary>
    private protected virtual bool ShowsBackups => false;

    /// <summary>A sentence below the plan and the question. Null for none.</summary>
    private protected virtual string? Hint => null;

    /// <summary>Returns the operation, without a template.</summary>
    private protected abstract OperationRequest Request(string run);

    /// <summary>Returns the operation and the object that writes its steps.</summary>
    private protected virtual Task<(OperationRequest Operation, OperationWriter Writer)> PrepareAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        string run
    ) => Task.FromResult((Request(run), new OperationWriter(cluster)));

    /// <summary>Returns the steps that are left.</summary>
    private protected virtual ConsulPetPlan Plan(OperationRequest operation, OperationObservation observation) => OperationPreview.Of(operation, observation);

    /// <summary>Returns the question for -Confirm.</summary>
    /// <param name="petSet">The pet set with its cluster.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="observation">The current state.</param>
    private protected abstract string Question(string petSet, OperationRequest operation, OperationObservation observation);

    /// <summary>Adds to the operation what the user confirms, so that it does no more if the pet set changes in between.</summary>
    private protected virtual OperationRequest Confirmed(OperationRequest operation, OperationObservation observation) => operation;

    /// <inheritdoc/>
    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        string target = workload.FullName;
        (OperationRequest operation, OperationWriter writer) = await PrepareAsync(cluster, workload, Guid.NewGuid().ToString("n"));
        OperationRunner runner = new OperationProgress(this, $"{Terms.Active} {target}", current => Plan(operation, current)).CreateRunner(cluster);
        (OperationObservation observation, OperationDecision first) = await runner.PlanAsync(workload, operation, writer, StopToken);
        if (first.Refusal is { } refusal)
        {
            throw refusal.ToException(target);
        }

        var source = new SetSource(cluster, workload);
        int? size = operation.Kind is OperationKind.Resize or OperationKind.Suspend or OperationKind.Resume
            ? ResizeGoal.Of(new OperationView(operation, observation))?.Target
            : null;
        SourceDifferences? differences = await source.CompareAsync(writer.PodTemplate, size, StopToken);
        string result;
        if (first.Kind == OperationDecisionKind.Done && !writer.HasPreparation)
        {
            result = $"Nothing to do: {first.Message.TrimEnd('.')}.";
            if (
                differences is { HoldsFields: true }
                && await ConfirmAsync($"{target}: give changed fields back to {workload.Tool}", $"Let {workload.Tool} change all fields of {target} again?")
            )
            {
                await this.RecordAsync(cluster, workload, () => source.GiveBackAsync(StopToken));
                result = $"Gave the changed fields of {target} back to {workload.Tool}.";
            }
        }
        else
        {
            operation = Confirmed(operation, observation);
            ConsulPetPlan plan = Plan(operation, observation);
            plan.ThrowIfRefused(target);
            string description = TableText.Plan(Headline(target, operation, observation), plan.Steps);
            if (ShowsBackups)
            {
                description += await DescribeBackupsAsync(cluster, workload.Namespace, workload.Name);
            }

            string question = Question($"pet set '{workload.Name}' {LocationOf(cluster, workload.Namespace)}", operation, observation);
            string advice = differences?.Advice is { } text ? $"\n  Wait until this command has succeeded. {text}" : string.Empty;
            string hint = Hint is null ? string.Empty : $"\n  {Hint}";
            if (!await ConfirmAsync(description + hint + advice, question + hint + advice))
            {
                return;
            }

            // A script sees neither the plan nor the question.
            if (advice.Length > 0)
            {
                await WarnAsync(advice.Trim());
            }

            bool isStoppedAtCanary = false;
            try
            {
                await this.RecordAsync(cluster, workload, async () =>
                    isStoppedAtCanary = await runner.RunAsync(workload, operation, writer, TimeSpan.FromSeconds(TimeoutSeconds), StopToken)
                );
            }
            finally
            {
                await source.GiveBackAsync(StopToken);
            }

            result = isStoppedAtCanary
                ? $"{Terms.Completed} {operation.StopAfter} of {target}. To continue with the other servers, run the command again."
                : $"{Terms.Completed} {target}.";
            if (ResizeGoal.Forgotten(operation, observation) is { } forgotten)
            {
                await WarnAsync(forgotten);
            }

            if (operation.Kind == OperationKind.Resize && await new AgentTokenReader(cluster).ProblemAsync(workload, StopToken) is { } tokens)
            {
                await WarnAsync(tokens);
            }
        }

        await FinishAsync(cluster, workload, PassThru, result);
    }

    private string Headline(string target, OperationRequest operation, OperationObservation observation)
    {
        if (OperationPlanner.Continues(operation, observation))
        {
            return $"{target} (resuming an interrupted {Terms.Noun})";
        }

        // Resuming a suspended set replaces nothing.
        return observation.State is { } interrupted && (operation.Kind, interrupted.Kind) is not (OperationKind.Resume, OperationKind.Suspend)
            ? $"{target} (replacing an interrupted operation: {UnfinishedOperation.Describe(interrupted)})"
            : target;
    }
}
