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
    private ConsulPetSetState? previous;
    private string? problem;
    private string? missing;

    [Parameter(Position = 1)]
    public WaitCondition For { get; set; }

    [Parameter]
    [Alias("Timeout")]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 300;

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: true);
        (previous, problem, missing) = (null, null, null);
        bool isLive =
            !PassThru && MyInvocation.PipelinePosition == MyInvocation.PipelineLength && LiveScreen.IsAvailable(Host);
        LiveScreen? screen = isLive ? new LiveScreen(Host, await OnPipelineThreadAsync(IsPlain)) : null;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(StopToken);
        if (IsBound(nameof(For)) || IsBound(nameof(TimeoutSeconds)))
        {
            ending.CancelAfter((int)Math.Min(TimeoutSeconds * 1000L, int.MaxValue));
        }

        Task watching = new PetSetWatcher(cluster, workload)
        {
            OnState = (state, observation) => ShowAsync(screen, state, observation),
            OnProblem = text => ShowProblem(screen, text),
        }.RunAsync(ending.Token);
        bool isTimedOut;
        try
        {
            await (screen?.RunAsync(watching) ?? Task.WhenAny(watching));
            isTimedOut = ending.IsCancellationRequested;
        }
        finally
        {
            await ending.CancelAsync();
        }

        try
        {
            await watching;
        }
        catch (OperationCanceledException) when (!StopToken.IsCancellationRequested)
        {
            // After Q, a script must not continue as if the condition were met.
            if (IsBound(nameof(For)))
            {
                throw isTimedOut ? TimedOut(workload) : new PipelineStoppedException();
            }
        }
    }

    private bool IsPlain() =>
        Environment.GetEnvironmentVariable("NO_COLOR") is { Length: > 0 }
        || (
            GetVariableValue("PSStyle") is { } style
            && PSObject.AsPSObject(style).Properties["OutputRendering"]?.Value.ToString() == "PlainText"
        );

    private async Task<bool> ShowAsync(LiveScreen? screen, ConsulPetSetState state, PetSetObservation observation)
    {
        WaitVerdict? verdict = IsBound(nameof(For)) ? WaitRules.Judge(For, observation) : null;
        bool isMet = verdict?.IsMet == true;
        if (screen is not null)
        {
            screen.Goal = verdict is null ? null : $"Waiting for {For}: {verdict.Missing}";
            screen.Show(state);
        }
        else if (isMet || problem is not null || state.DiffersFrom(previous))
        {
            await WriteAsync(state);
        }

        (previous, problem, missing) = (state, null, verdict?.Missing);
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

    private ConsulPetsException TimedOut(ObservedWorkload workload) =>
        new(
            ErrorId.WaitTimedOut,
            $"'{workload.FullName}' did not meet the condition {For} within {Phrases.Count(TimeoutSeconds, "second")}: "
                + Phrases.Sentence(StateProjection.Printable(problem ?? missing ?? "there was no response")),
            Advice.Run("To find the cause", $"Test-ConsulPetSet {workload.Name}"),
            workload.FullName
        );
}
