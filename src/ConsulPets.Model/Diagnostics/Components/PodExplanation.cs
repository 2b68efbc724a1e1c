namespace ConsulPets.Diagnostics;

/// <summary>Why a Pod does not work. It only explains a fault, so it omits a part that was not read.</summary>
/// <param name="Events">Warnings come first, and the newest of those first.</param>
internal sealed record PodExplanation(
    PodState Pod,
    Reading<IReadOnlyList<ObservedWarning>> Events,
    Reading<IReadOnlyList<LogLine>> Log
)
{
    public Suggestion Fix =>
        Log.Shows(static lines => lines.Count > 0)
            ? new Suggestion.Show($"kubectl logs {Pod.Name} --container {Pod.Container} --namespace {Pod.Namespace}")
            : new Suggestion.Show($"kubectl describe pod {Pod.Name} --namespace {Pod.Namespace}");

    /// <summary>Returns a text about the state of the Pod, followed by the deciding Event.</summary>
    public string AppendTo(string state) =>
        FindDecidingEvent() is { } warning ? $"{state} Kubernetes reports: {LogExcerpt.Quote(warning.Message)}" : state;

    /// <summary>Returns the deciding lines, or nothing if the log is empty or was not read.</summary>
    /// <param name="subject">The start of the sentence, for example "The log".</param>
    public LogQuote[] QuoteLog(string subject) =>
        Log.TryGet(out IReadOnlyList<LogLine>? lines, out _) && lines.Count > 0
            ? [new LogQuote($"{subject} says: {LogExcerpt.Describe(lines, Pod.Since)}", Fix)]
            : [];

    private ObservedWarning? FindDecidingEvent()
    {
        if (Pod.IsReady || !Events.TryGet(out IReadOnlyList<ObservedWarning>? events, out _))
        {
            return null;
        }

        bool hasStarted = Log.Shows(static lines => lines.Count > 0);

        // The state already shows a back-off, and why no node accepts the Pod.
        ObservedWarning[] warnings =
        [
            .. events
                .Where(static warning => !warning.IsHarmless && warning.Reason is not ("BackOff" or "FailedScheduling"))
                .Where(warning => !hasStarted || warning is { IsAboutStart: false, IsNormal: false }),
        ];

        // The kubelet follows a full report with short ones of the same reason, such as "Error: ErrImagePull".
        return warnings
            .Where(warning => warning.Reason == warnings[0].Reason)
            .MaxBy(static warning => warning.Message.Length);
    }
}
