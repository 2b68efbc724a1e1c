namespace ConsulPets.Diagnostics;

/// <summary>Why a Pod does not work. It only explains a fault, so a part that was not read is empty.</summary>
/// <param name="Events">Warnings come first, and the newest of those first.</param>
/// <param name="Complaints">From its log, with the most telling one first.</param>
/// <param name="Cure">What the first complaint means, and what helps. Null if that is not known.</param>
internal sealed record PodExplanation(
    PodState Pod,
    IReadOnlyList<ObservedWarning> Events,
    IReadOnlyList<Complaint> Complaints,
    string? Cure = null
)
{
    private const int MaxQuotations = 2;
    private const int MinQuotedWords = 10;

    /// <summary>Whether the read of the log has failed, and not for lack of a permission.</summary>
    public bool IsLogUnreachable { get; init; }

    private Suggestion ShowLog =>
        new Suggestion.Show(
            $"kubectl logs {Pod.Name} --container {Pod.Container}{Pod.HasRestarted:--previous} "
                + $"--namespace {Pod.Namespace}"
        );

    private Suggestion DescribePod =>
        new Suggestion.Show($"kubectl describe pod {Pod.Name} --namespace {Pod.Namespace}");

    public static PodExplanation Create(
        PodState pod,
        IReadOnlyList<ObservedWarning> events,
        IReadOnlyList<LogLine> log,
        PetSetObservation set
    )
    {
        bool hasEnded = pod.HasEnded || pod.HasRestarted;
        bool waitsForRestart = pod is { Crash: not null, Problem: not null };
        Complaint[] complaints = LogExcerpt.FindComplaints(log, pod.Since, endsWithExit: hasEnded || waitsForRestart);
        foreach (Complaint complaint in complaints)
        {
            if (ComplaintRules.Explain(complaint.Line, pod, set) is { } cure)
            {
                // Another program can use the same port, so an application keeps its other complaints.
                IEnumerable<Complaint> others = pod.IsLostAgent ? [] : complaints.Except([complaint]);
                return new PodExplanation(pod, events, [complaint, .. others], cure);
            }
        }

        return new PodExplanation(pod, events, complaints);
    }

    /// <summary>Returns a finding about the Pod with its cure, and as much evidence as fits.</summary>
    public CheckVerdict AddTo(CheckVerdict verdict)
    {
        // The status has the cause, so an unrelated complaint would only mislead.
        bool wasKilled = Pod.Kill is { } kill && (kill.IsCurrent || Pod.IsWorking);
        if (wasKilled || Pod is { UnreadyReason: not null, IsLostAgent: false })
        {
            return verdict with { Fix = DescribePod };
        }

        string detail = $"{verdict.Detail} {Cure}".TrimEnd();
        int maxQuotations = MaxQuotations;
        if (Cure is null && FindDecidingEvent() is { } warning)
        {
            detail += " Kubernetes reports:";
            int eventWords = CountFreeWords(detail) / (Complaints.Count > 0 ? 2 : 1);
            detail += $" {LogExcerpt.Quote(warning.Message, Math.Max(eventWords, MinQuotedWords))}";
            maxQuotations--;
        }

        if (Complaints.Count == 0)
        {
            bool lacksCause = Cure is null && FindDecidingEvent() is null && Pod.HasStarted;
            return verdict with { Detail = detail, Fix = DescribePod, LacksCause = lacksCause };
        }

        LogQuote quote = QuoteLog(CountFreeWords(detail), maxQuotations);
        return verdict with { Detail = detail, Logs = [quote], Fix = ShowLog, LacksCause = Cure is null };
    }

    private static int CountFreeWords(string text) => CheckVerdict.MaxWords - Phrases.CountWords(text);

    private static string QuoteComplaint(Complaint complaint, int maxWords)
    {
        if (complaint.Count == 1)
        {
            return LogExcerpt.Quote(complaint.Line.Text, maxWords);
        }

        string quotation = LogExcerpt.Quote(complaint.Line.Text, maxWords - 2);
        return $"{quotation[..^1]} ({Phrases.Count(complaint.Count, "time")}).";
    }

    // A second quotation is the newest other complaint, and only gets the words that the first one leaves.
    private LogQuote QuoteLog(int maxWords, int maxQuotations)
    {
        string text = "The log says:";
        Complaint? newest = Complaints.Skip(1).MaxBy(static complaint => complaint.Line.Time);
        text += $" {QuoteComplaint(Complaints[0], Math.Max(maxWords - Phrases.CountWords(text), MinQuotedWords))}";
        int freeWords = maxWords - Phrases.CountWords(text);
        if (newest is not null && maxQuotations > 1 && freeWords >= MinQuotedWords)
        {
            text += $" {QuoteComplaint(newest, freeWords)}";
        }

        return new LogQuote(text, ShowLog);
    }

    private ObservedWarning? FindDecidingEvent()
    {
        if (Pod.IsReady)
        {
            return null;
        }

        bool hasStarted = Complaints.Count > 0;
        bool hasError = Complaints.Any(static complaint => LogExcerpt.IsProblem(complaint.Line));

        // The state already shows a back-off, and why no node accepts the Pod.
        ObservedWarning[] warnings =
        [
            .. Events
                .Where(static warning => !warning.IsHarmless && warning.Reason is not ("BackOff" or "FailedScheduling"))
                .Where(warning => !hasStarted || warning is { IsAboutStart: false, IsNormal: false })
                .Where(warning => !hasError || !IsSymptomOfError(warning)),
        ];

        // The kubelet follows a full report with short ones of the same reason, such as "Error: ErrImagePull".
        return warnings
            .Where(warning => warning.Reason == warnings[0].Reason)
            .MaxBy(static warning => warning.Message.Length);
    }

    // A liveness probe can be the cause, unless the container exits without being stopped.
    private bool IsSymptomOfError(ObservedWarning warning)
    {
        bool exitsByItself = Pod.Crash is { } crash && !Events.Any(other => other.IsKillByProbe(crash.Container));
        bool isLiveness = warning.Message.StartsWith("Liveness", StringComparison.Ordinal);
        return warning.Reason == "Unhealthy" && (exitsByItself || !isLiveness);
    }
}
