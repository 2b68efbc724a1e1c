namespace ConsulPets.Diagnostics;

/// <summary>Checks that the service mesh has a CA, and that its certificates do not expire soon.</summary>
internal static class MeshCACheck
{
    public static CheckVerdict Run(CheckSubject subject)
    {
        if (!subject.Surroundings.MeshCA.TryGet(out ObservedMeshCA? ca, out _))
        {
            return subject.Surroundings.MeshCA.Failure switch
            {
                null when subject.HasLeader => CheckVerdict.Skipped("The service mesh is off."),
                { ErrorId: ErrorId.ConsulRequestFailed } failure => CheckVerdict.Failed(
                    $"No service can get a mesh certificate. {failure.Message}",
                    null
                ),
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
            const string IntermediateAdvice = "Consul has not renewed it. Check the leader's log and the CA provider.";
            verdicts.Add(CheckExpiry("intermediate", intermediate, IntermediateAdvice, now));
        }

        CheckVerdict? failedVerdict = verdicts.Find(static verdict => verdict.Result == CheckResult.Failed);
        CheckVerdict? warning = verdicts.Find(static verdict => verdict.Result == CheckResult.Warning);
        string details = string.Join(' ', verdicts.Select(static verdict => verdict.Detail));
        return failedVerdict ?? warning ?? CheckVerdict.Passed(details);
    }

    private static CheckVerdict CheckExpiry(string kind, MeshCertificate certificate, string advice, DateTimeOffset now)
    {
        TimeSpan remainingTime = certificate.NotAfter - now;
        string name = $"The {kind} certificate of the mesh";
        string date = FormattableString.Invariant($"{certificate.NotAfter.UtcDateTime:yyyy-MM-dd}");
        if (remainingTime <= TimeSpan.Zero)
        {
            return CheckVerdict.Failed($"{name} expired on {date}. {advice}", null);
        }

        // Consul renews an intermediate after half of its lifetime, and some last only hours.
        TimeSpan lifetime = certificate.NotAfter - certificate.NotBefore;
        bool expiresSoon = remainingTime.TotalDays < 30 && remainingTime < lifetime / 10;
        return expiresSoon
            ? CheckVerdict.Warning($"{name} expires on {date}. {advice}", null)
            : CheckVerdict.Passed($"{name} is valid until {date}.");
    }

    // A new leader creates the CA at once. If that fails, it tries again at longer and longer intervals.
    private static CheckVerdict ReportMissingRoot(CheckSubject subject)
    {
        LogLine? error = subject
            .Surroundings.Serving.Logs.Items.SelectMany(RepeatedLine.GetCurrentWarnings)
            .Where(static line => line.Level >= ConsulLogLevel.Error)
            .Where(static line => line.Text.Contains("initialize Connect CA", StringComparison.OrdinalIgnoreCase))
            .MaxBy(static line => line.Time);
        bool hasJustStarted = !subject.Observation.Pods.Any(pod => subject.Clues.IsAtLeastAMinuteAgo(pod.RunningSince));
        if (hasJustStarted && error is null)
        {
            return CheckVerdict.Skipped("The service mesh has no CA yet.");
        }

        string? quotation = error is null ? null : $"The leader logs: {LogTail.Quote(error.Text)} ";
        return CheckVerdict.Failed(
            "No service can get a mesh certificate, because the mesh has no CA. "
                + quotation
                + "Correct 'connect.ca_provider' and 'connect.ca_config', or make the provider reachable.",
            error is null ? new Suggestion.Show($"Get-ConsulPetLog {subject.Name} -Level Error -Tail 20") : null
        );
    }
}
