using System.Management.Automation;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Shows a live view of a pet set. Without a terminal, it writes an object for each change.</summary>
[Cmdlet(VerbsCommon.Watch, "ConsulPetSet")]
[OutputType(typeof(ConsulPetSetState))]
public sealed class WatchConsulPetSetCommand : OnePetSetCmdlet
{
    private ConsulPetSetState? previousState;
    private string? problem;
    private string? unmetCondition;

    [Parameter(Position = 1)]
    public WaitCondition For { get; set; }

    [Parameter]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 300;

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: true);
        previousState = null;
        problem = null;
        unmetCondition = null;
        bool isLive =
            !PassThru && MyInvocation.PipelinePosition == MyInvocation.PipelineLength && LiveScreen.IsAvailable(Host);
        LiveScreen? screen = null;
        if (isLive)
        {
            bool isPlain = await OnPipelineThreadAsync(IsColorDisabled);
            screen = new LiveScreen(Host, isPlain);
        }
        using var watchCancellation = CancellationTokenSource.CreateLinkedTokenSource(StopToken);
        if (IsBound(nameof(For)) || IsBound(nameof(TimeoutSeconds)))
        {
            watchCancellation.CancelAfter((int)Math.Min(TimeoutSeconds * 1000L, int.MaxValue));
        }

        var watcher = new PetSetWatcher(cluster, workload)
        {
            OnState = (state, observation) => ShowAsync(screen, state, observation),
            OnProblem = text => ShowProblem(screen, text),
        };
        Task watchTask = watcher.RunAsync(watchCancellation.Token);
        bool isTimedOut;
        try
        {
            if (screen is null)
            {
                // WhenAny waits without throwing. The exception is handled below.
                await Task.WhenAny(watchTask);
            }
            else
            {
                await screen.RunAsync(watchTask);
            }
            isTimedOut = watchCancellation.IsCancellationRequested;
        }
        finally
        {
            await watchCancellation.CancelAsync();
        }

        try
        {
            await watchTask;
        }
        catch (OperationCanceledException) when (!StopToken.IsCancellationRequested)
        {
            // After Q, a script must not continue as if the condition were met.
            if (IsBound(nameof(For)))
            {
                throw isTimedOut ? CreateTimeoutError(workload) : new PipelineStoppedException();
            }
        }
    }

    private bool IsColorDisabled()
    {
        if (!string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR")))
        {
            return true;
        }

        object? style = GetVariableValue("PSStyle");
        return style is not null
            && PSObject.AsPSObject(style).Properties["OutputRendering"]?.Value.ToString() == "PlainText";
    }

    private async Task<bool> ShowAsync(LiveScreen? screen, ConsulPetSetState state, PetSetObservation observation)
    {
        WaitVerdict? verdict = IsBound(nameof(For)) ? WaitRules.Evaluate(For, observation) : null;
        bool isMet = verdict is { IsMet: true };
        if (screen is not null)
        {
            screen.Goal = verdict is null ? null : $"Waiting for {For}: {verdict.Missing}";
            screen.Show(state);
        }
        else if (isMet || problem is not null || state.DiffersFrom(previousState))
        {
            await WriteAsync(state);
        }

        previousState = state;
        problem = null;
        unmetCondition = verdict?.Missing;
        return isMet;
    }

    private void ShowProblem(LiveScreen? screen, string text)
    {
        if (screen is not null)
        {
            screen.Problem = text;
        }
        else if (text != problem)
        {
            Warn(text);
        }

        problem = text;
    }

    private ConsulPetsException CreateTimeoutError(ObservedWorkload workload) =>
        new(
            ErrorId.WaitTimedOut,
            $"'{workload.FullName}' did not meet the condition {For} within {Phrases.Count(TimeoutSeconds, "second")}: "
                + Phrases.EndWithPeriod(
                    StateProjection.ToPrintable(problem ?? unmetCondition ?? "there was no response")
                ),
            Advice.Run("To find the cause", $"Test-ConsulPetSet {workload.Name}"),
            workload.FullName
        );
}
