namespace ConsulPets.Diagnostics;

/// <summary>The line that matters most among those that the working Pods of a component keep logging.</summary>
/// <param name="Pod">One of the Pods that log it.</param>
/// <param name="IsLasting">Whether it shows harm, and has outlasted each change that can explain it.</param>
internal sealed record ComponentError(RepeatedLine Line, PodState Pod, bool IsLasting)
{
    /// <param name="release">All components, whose Jobs show that Helm is still changing them.</param>
    public static ComponentError? Find(
        ObservedComponent component,
        IReadOnlyList<LogTail> logs,
        IEnumerable<ObservedComponent> release,
        PetSetObservation set
    )
    {
        DateTimeOffset now = set.ObservedAt;
        LogOrigin origin = component.Role == ObservedComponent.Client ? LogOrigin.ClientAgent : LogOrigin.Controller;
        bool hasRunningJob = release
            .Where(static item => item.IsJob)
            .SelectMany(static job => job.LivePods)
            .Any(pod => now - pod.Created < PodHealth.MaxCreationTime);
        bool isSettled = !hasRunningJob && !Causes.HasSymptoms(set);
        DateTimeOffset recoveryTime = ServingCheck.FindRecoveryTime(set);

        RepeatedLine? lastingLine = isSettled
            ? RepeatedLine.FindLasting(logs, GetStart, now, origin).FirstOrDefault()
            : null;

        // The quotation also counts the lines from before the last change.
        IReadOnlyList<RepeatedLine> lines = RepeatedLine.FindAll(logs, now, origin, RepeatedLine.LongWindow);
        RepeatedLine? line = lastingLine is null
            ? lines.ElementAtOrDefault(0)
            : lines.FirstOrDefault(item => item.Last == lastingLine.Last, lastingLine);
        return line is null ? null : new ComponentError(line, GetPod(line.Pods[0]), lastingLine is not null);

        PodState GetPod(string name) => component.Pods.First(pod => pod.Name == name);

        DateTimeOffset GetStart(LogTail log) => new[] { recoveryTime, GetPod(log.Pod).Since }.Max();
    }

    /// <summary>Returns the verdict with the line, how often it was logged, and since when.</summary>
    public CheckVerdict AddTo(CheckVerdict verdict, DateTimeOffset now)
    {
        var showLog = new Suggestion.Show(
            $"kubectl logs {Pod.Name} --container {Pod.MainContainer} --namespace {Pod.Namespace}"
        );
        return verdict with
        {
            Logs = [new LogQuote($"{Line.Quote(now)} {Line.Meaning.Text}".TrimEnd(), showLog)],
            Fix = IsLasting ? showLog : verdict.Fix,
            LacksCause = IsLasting && Line.Meaning.Text is null,
        };
    }
}
