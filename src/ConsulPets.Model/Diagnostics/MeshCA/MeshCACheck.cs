namespace ConsulPets.Diagnostics;

/// <summary>
/// The CA of the service mesh is healthy if it has a root, if its certificates do not expire soon, and if it signs.
/// Only a <see cref="SigningTrial"/> can show that it signs. Without one, the logs can show that it does not.
/// </summary>
internal static class MeshCACheck
{
    private const string Harm = "No service can get a mesh certificate";
    private const string Runbook = "See docs/runbooks/mesh-ca.md in the module folder.";

    // A new leader tries to start the CA again after 2, 6, and 14 seconds.
    private static readonly TimeSpan MaxStartTime = TimeSpan.FromSeconds(20);

    public static CheckVerdict Run(CheckSubject subject)
    {
        CheckVerdict certificates = CheckCertificates(subject);
        if (certificates.Result == CheckResult.Failed)
        {
            return certificates;
        }

        SigningTrial? trial = subject.Read(SetEvidence.Signing).IfRead();
        if (trial?.Fault is { } fault)
        {
            return ReportFault(subject, fault, trial.Settings);
        }

        if (certificates.Result == CheckResult.Skipped)
        {
            return certificates;
        }

        if (trial is { IsSigned: true })
        {
            return certificates.Append("The CA has signed a new certificate.");
        }

        if (trial is { RecentCertificates: > 0 and int count })
        {
            string note =
                $"The CA is busy: it has signed {Phrases.Count(count, "certificate")} in ten seconds, "
                + "and a rate limit has refused the check's own request.";
            return certificates.AddNote(note);
        }

        CheckVerdict verdict = CheckLogs(subject, certificates);
        if (verdict.Result != CheckResult.Failed && trial is not null && ReportRefusal(trial) is { } refusal)
        {
            return refusal;
        }

        // Only a missing permission is a lasting reason to pass without a certificate.
        if (trial is { IsDenied: false })
        {
            verdict = verdict.SkipIfPassed();
        }

        string reason = trial?.Reason ?? "that needs -Deep";
        return verdict.NameUnread($"whether the CA signs, because {reason}", isUnread: true);
    }

    private static CheckVerdict? ReportRefusal(SigningTrial trial)
    {
        // Without the metrics, a busy CA looks like one that signs nothing.
        if (trial.Refusal is not (var obstacle, var error) || trial is { IsThrottled: true, RecentCertificates: null })
        {
            return null;
        }

        string advice = obstacle switch
        {
            SigningObstacle.CARateLimit => "The CA signs for nobody else either. Raise 'CSRMaxPerSecond' or "
                + "'CSRMaxConcurrent' in its settings, or the quota of its provider.",
            SigningObstacle.Throttling => "The CA signs for nobody else either. Raise the 'limits' of the servers.",
            _ => "The CA needs a stable leader.",
        };
        return CheckVerdict.Warning(
            $"Consul has refused each request for a mesh certificate for {SigningTrial.MaxExcuseTime.Seconds} seconds: "
                + $"{QuoteError(error)} {advice} {Runbook}"
        );
    }

    private static CheckVerdict CheckCertificates(CheckSubject subject)
    {
        if (!subject.Read(SetEvidence.MeshCA).TryGet(out ObservedMeshCA? ca, out _))
        {
            return subject.Read(SetEvidence.MeshCA).Failure switch
            {
                null when subject.HasLeader => CheckVerdict.Skipped("The service mesh is off."),
                { ErrorId: ErrorId.ConsulRequestFailed } failure => CheckVerdict.Failed($"{Harm}. {failure.Message}"),
                var failure => CapacityChecks.SkipAsUnreadable("the mesh CA", failure),
            };
        }

        if (ca.Root is null)
        {
            return ReportMissingRoot(subject);
        }

        const string RootAdvice =
            "Consul never renews a root certificate. "
            + "Rotate it with 'consul connect ca set-config' and a new key or root.";
        DateTimeOffset now = subject.Observation.ObservedAt;
        List<CheckVerdict> verdicts = [CheckExpiry("root", ca.Root, RootAdvice, now)];

        // After a rotation, the list also has the new root, signed by the previous one. That copy lasts a week, and is
        // never renewed.
        MeshCertificate? intermediate = ca
            .Intermediates.Where(certificate => certificate.PublicKey != ca.Root.PublicKey)
            .MaxBy(static certificate => certificate.NotBefore);
        if (intermediate is not null)
        {
            const string IntermediateAdvice = "Consul has not renewed it, and the cause is not known.";
            verdicts.Add(CheckExpiry("intermediate", intermediate, IntermediateAdvice, now) with { LacksCause = true });
        }

        CheckVerdict worst = verdicts.MaxBy(static verdict => verdict.Result)!;
        string details = string.Join(' ', verdicts.Select(static verdict => verdict.Detail));
        return worst.IsFinding ? worst : CheckVerdict.Passed(details);
    }

    private static CheckVerdict CheckExpiry(string kind, MeshCertificate certificate, string advice, DateTimeOffset now)
    {
        TimeSpan remainingTime = certificate.NotAfter - now;
        string name = $"The {kind} certificate of the mesh";
        string date = FormattableString.Invariant($"{certificate.NotAfter.UtcDateTime:yyyy-MM-dd}");
        if (remainingTime <= TimeSpan.Zero)
        {
            return CheckVerdict.Failed($"{name} expired on {date}. {advice}");
        }

        var observed = new ObservedCertificate(kind, certificate.NotAfter) { NotBefore = certificate.NotBefore };
        return observed.IsNearEnd(now, ObservedCertificate.ExpiryWarningPeriod)
            ? CheckVerdict.Warning($"{name} expires on {date}. {advice}")
            : CheckVerdict.Passed($"{name} is valid until {date}.");
    }

    private static CheckVerdict ReportMissingRoot(CheckSubject subject)
    {
        LogLine? error = new MeshCALog(subject).FindStartErrors().LastOrDefault();
        bool hasJustStarted = !subject.Observation.Pods.Any(pod => subject.Clues.IsAtLeastAMinuteAgo(pod.RunningSince));
        if (hasJustStarted && error is null)
        {
            return CheckVerdict.Skipped("The service mesh has no CA yet.");
        }

        var verdict = CheckVerdict.Failed($"{Harm}, because the mesh has no CA.");
        return error is null
            ? verdict.AddUnknownCause()
            : verdict.Append($"The leader logs: {LogTail.Quote(error.Text)} {Runbook}");
    }

    private static CheckVerdict ReportFault(CheckSubject subject, SigningAttempt fault, MeshCASettings? settings)
    {
        if (fault.Result == SigningResult.TimedOut)
        {
            return CheckVerdict.Failed($"{Harm}, because the CA does not respond. {Runbook}");
        }

        // If the CA has not started, only the log says why.
        LogLine? startError = new MeshCALog(subject).FindStartErrors().LastOrDefault();
        string error = startError?.Text ?? fault.Message;
        string finding = $"{Harm}. {(startError is null ? "Consul returns" : "The leader logs")}: {QuoteError(error)}";
        if (error.Contains("Vault is sealed", StringComparison.Ordinal))
        {
            string? delay = startError is null ? null : " The leader then starts the CA within five minutes.";
            return CheckVerdict.Failed($"{finding} Unseal Vault.{delay}");
        }

        if (settings is { HasVaultToken: true } && error.Contains("Code: 403", StringComparison.Ordinal))
        {
            return CheckVerdict.Failed(
                $"{finding} Give Consul a valid Vault token with the policy for its PKI paths.",
                SuggestNewToken(subject.Name)
            );
        }

        return CheckVerdict.Failed($"{finding} {Runbook}");
    }

    // The other settings stay, and the token appears neither in the command nor in the history.
    private static Suggestion.Sequence SuggestNewToken(string set)
    {
        ShellCommand read = $"Invoke-ConsulApi connect/ca/configuration {set} -OutVariable ca";
        ShellCommand edit = $"ForEach-Object {{ $_.Config.Token = Read-Host 'Vault token' -MaskInput }}";

        // With the index in the body, Consul can refuse the request because of a write that it makes first.
        ShellCommand body = $"@{{ Provider = 'vault'; Config = $ca[0].Config }}";
        ShellCommand write = $"Invoke-ConsulApi connect/ca/configuration {set} -Method Put -Body {body}";
        return new([new Suggestion.Show($"{read} | {edit}"), new Suggestion.Configure(write)]);
    }

    // Consul logs nothing if Vault is unsealed, or if a request succeeds. So a single error is only a note.
    private static CheckVerdict CheckLogs(CheckSubject subject, CheckVerdict certificates)
    {
        var log = new MeshCALog(subject);
        Suggestion? fix = subject.Find(SetEvidence.Signing) is null
            ? new Suggestion.Show($"Test-ConsulPetSet {subject.Name} -Deep")
            : null;
        LogLine[] startErrors = log.FindStartErrors();
        bool isStartOverdue =
            startErrors is [var first, ..] && subject.Observation.ObservedAt - first.Time > MaxStartTime;
        if (isStartOverdue && log.CanShowStart())
        {
            return CheckVerdict.Failed($"{Harm}. The leader logs: {QuoteError(startErrors[^1].Text)} {Runbook}", fix);
        }

        if (log.FindRepeatedError() is { } repeatedError)
        {
            return CheckVerdict.Warning(
                $"Requests for mesh certificates keep failing: {QuoteError(repeatedError.Text)} {Runbook}",
                fix
            );
        }

        if (log.FindLastError() is not { } lastError)
        {
            return certificates;
        }

        if (log.HasStartError && certificates.Result == CheckResult.Passed)
        {
            return CheckVerdict.Skipped(
                $"The last known start of the mesh CA has failed: {QuoteError(lastError.Text)}"
            );
        }

        return certificates.AddNote($"The CA has failed in the last minutes: {QuoteError(lastError.Text)}");
    }

    private static string QuoteError(string line) =>
        LogTail.Quote(line.Split(" error=", 2)[^1].Split(" total_failures=")[0].Trim(' ', '"'));
}
