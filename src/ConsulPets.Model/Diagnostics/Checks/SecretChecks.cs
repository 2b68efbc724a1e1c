using System.Text.Json.Nodes;
using ConsulPets.Raft;
using ConsulPets.Security;

namespace ConsulPets.Diagnostics;

internal static class SecretChecks
{
    /// <summary>
    /// Suggests only previews, because scripts run all suggestions, and only the user knows whether the clients are
    /// ready.
    /// </summary>
    public static CheckVerdict CheckProtection(CheckSubject subject)
    {
        LostProtection[] lostProtections = FindLostProtections(subject);
        if (lostProtections.Length > 0)
        {
            JsonObject settings = CreateSafeSettings(lostProtections);
            IEnumerable<string> effects = lostProtections.Select(static protection => protection.Effect).Distinct();
            return CheckVerdict.Warning(
                $"The set has lost a protection: {string.Join(", and ", effects)}.",
                PreviewIfIdle(subject, $"Update-ConsulPetSet {subject.Name} -ServerConfig {settings}")
            );
        }

        if (CheckManagementToken(subject) is { } tokenVerdict)
        {
            return tokenVerdict;
        }

        Result<IReadOnlyList<AclToken>>? revivedTokens = subject.Read(SetEvidence.ServerTokens).IfRead()?.RevivedTokens;
        if (revivedTokens?.IfRead() is [var firstToken, ..] tokens)
        {
            return CheckVerdict.Warning(
                $"Consul accepts {Phrases.Count(tokens.Count, "revoked token")} again, as after 'consul snapshot "
                    + $"restore': {Phrases.List(tokens.Select(static token => token.AccessorID))}.",
                new Suggestion.Show($"Remove-ConsulToken {firstToken.AccessorID} {subject.Name} -WhatIf")
            );
        }

        if (subject.Workload.Protection is { } stages)
        {
            return CheckVerdict.Warning(
                $"The servers do not enforce {ProtectionStages.Describe(stages.PendingFeatures)} yet.",
                PreviewIfIdle(subject, $"{stages.ToCommand(subject.Name)} -Enforce")
            );
        }

        return CheckFeatures(subject)
            .NameUnread("whether a feature was turned off", subject.Read(SetEvidence.Setups))
            .NameUnread("whether a revoked token works", revivedTokens?.Failure is not null);
    }

    private static Suggestion.Show? PreviewIfIdle(CheckSubject subject, ShellCommand command) =>
        subject.IsIdle ? new($"{command} -WhatIf") : null;

    private static CheckVerdict CheckFeatures(CheckSubject subject)
    {
        ObservedServer[] servers = [.. subject.Observation.Servers.Where(static server => server.Settings.Count > 0)];
        if (servers.Length == 0)
        {
            return CheckVerdict.Denied("Cannot read which protections the servers have.");
        }

        SecurityFeature[] missing =
        [
            .. ProtectionStages.Features.Where(feature => !servers.All(server => Enforces(server, feature))),
        ];
        if (missing.Length == 0)
        {
            return CheckVerdict.Passed("The servers use gossip encryption, TLS, and ACLs.");
        }

        var verdict = CheckVerdict.Skipped($"The servers do not enforce {ProtectionStages.Describe(missing)}.");
        if (subject.Workload is not { IsCreatedByModule: true, DeploymentTool: null })
        {
            return verdict.Advise(
                "The help of Protect-ConsulPetSet explains how to change that while the servers run."
            );
        }

        ShellCommand command = new ProtectionGoal(missing, Enforce: false).ToCommand(subject.Name);
        return verdict.Advise(
            "Protect-ConsulPetSet changes that while the servers run.",
            PreviewIfIdle(subject, command)
        );
    }

    // Consul 1.11 and 1.12 have moved these settings.
    private static bool Enforces(ObservedServer server, SecurityFeature feature)
    {
        return feature switch
        {
            SecurityFeature.Gossip => server.EncryptsGossip is true
                && !Has("false", "StaticRuntimeConfig.EncryptVerifyIncoming", "EncryptVerifyIncoming")
                && !Has("false", "StaticRuntimeConfig.EncryptVerifyOutgoing", "EncryptVerifyOutgoing"),
            SecurityFeature.Tls => Has("true", "TLS.InternalRPC.VerifyOutgoing", "VerifyOutgoing")
                && Has("true", "TLS.InternalRPC.VerifyIncoming", "VerifyIncomingRPC", "VerifyIncoming"),
            _ => Has("true", "ACLsEnabled") && Has("deny", "ACLResolverSettings.ACLDefaultPolicy", "ACLDefaultPolicy"),
        };

        bool Has(string value, params string[] spellings) =>
            spellings.Any(setting => server.Settings.GetValueOrDefault(setting) == value);
    }

    private static CheckVerdict? CheckManagementToken(CheckSubject subject)
    {
        string? problem = subject.Read(SetEvidence.ServerTokens).IfRead() switch
        {
            { IsRotating: true } => "The replacement of the management token is in progress, or was interrupted. "
                + "The previous token can still work.",
            { CanReviveOtherToken: true } =>
                "The settings of the servers have another management token than the Secret. "
                    + "Each new leader creates that token again, also after you have deleted it.",
            _ => null,
        };
        var preview = new Suggestion.Show($"Update-ConsulManagementToken {subject.Name} -WhatIf");
        return problem is null ? null : CheckVerdict.Warning(problem, preview);
    }

    private static LostProtection[] FindLostProtections(CheckSubject subject)
    {
        // Protect-ConsulPetSet stores the token before it turns ACLs on.
        ObservedWorkload workload = subject.Workload;
        if (workload.PendingProtection is not null || workload.Operation is { Purpose: RunPurpose.Protection })
        {
            return [];
        }

        if (subject.Read(SetEvidence.Setups).IfRead() is not [.., var currentSetup] setups)
        {
            return [];
        }

        bool hasGossipKey = subject.Read(SetEvidence.GossipKeys).IsApplicable;
        return [.. LostProtection.FindSinceRevisions(workload, setups, currentSetup, hasGossipKey)];
    }

    private static JsonObject CreateSafeSettings(LostProtection[] protections)
    {
        var settings = new JsonObject();
        foreach (LostProtection protection in protections)
        {
            string[] path = protection.Setting.Split('.');
            JsonNode parent = settings;
            foreach (string name in path[..^1])
            {
                parent[name] ??= new JsonObject();
                parent = parent[name]!;
            }

            parent[path[^1]] = protection.SafeValue;
        }

        return settings;
    }

    public static CheckVerdict CheckGossipKey(CheckSubject subject) =>
        subject.Read(SetEvidence.GossipKeys) switch
        {
            { IsApplicable: false } when subject.Workload.Protection is { Gossip: not ProtectionStage.Required } =>
                CheckVerdict.Skipped("The servers require no gossip key."),
            { IsApplicable: false } when subject.Observation.Consul is null => CheckVerdict.Skipped(
                "Cannot read Consul's state."
            ),
            { IsApplicable: false } => CheckVerdict.Skipped("The servers read no gossip key from a Secret."),
            { Failure: { IsDenied: true } denial } => subject.ReportUnreadable("the gossip keys", denial),
            { Failure: { } failure } when IsCausedByStoppedMember(subject, failure) => CheckVerdict.Skipped(
                "The gossip keys were not compared, because a member did not answer while a Pod of Consul is down."
            ),
            { Failure: { } failure } => CheckVerdict.Warning(
                $"The gossip keys cannot be compared. {Phrases.EndWithPeriod(failure.Message)}"
            ),
            var result when result.TryGet(out GossipKeyUse? keys, out _) && !keys.CanNewServerJoin =>
                CheckVerdict.Failed(
                    $"New servers cannot join. {NewServerKey.DescribeMismatch(subject.Workload, keys)}",
                    keys.Pools.Count == 0 ? null : new Suggestion.Configure($"Update-ConsulGossipKey {subject.Name}")
                ),
            _ when subject.Get(SetEvidence.Rotations).GossipKey.Shows(static rotation => rotation.IsUnfinished) =>
                CertificateChecks.ReportUnfinishedRotation("gossip key", $"Update-ConsulGossipKey {subject.Name}"),
            var result
                when result.Shows(static keys => keys.IsKeyringOutdated) && subject.Observation.HasClientAgents =>
                CheckVerdict.Warning(
                    "New client agents cannot join with the entry 'gossip-keyring' of the Secret, because it "
                        + "lacks the gossip key in use. ConsulPets 0.5 and other tools do not update this entry.",
                    new Suggestion.Configure($"Update-ConsulGossipKey {subject.Name}")
                ),
            _ => CheckVerdict
                .Passed("The Secret contains the gossip key in use.")
                .NameUnread(CertificateChecks.RotationPart, subject.Get(SetEvidence.Rotations).GossipKey),
        };

    // Consul asks every member, also one whose stop gossip has not noticed yet. Other checks report that Pod.
    private static bool IsCausedByStoppedMember(CheckSubject subject, ObservedFailure failure)
    {
        bool isServerDown = subject.Observation.Pods.Any(static pod => !pod.Ready || pod.Deleting);
        bool isAgentDown = subject.Find(SetEvidence.Components) is { IsAgentDown: true };
        return failure.Message.Contains("nodes reported success", StringComparison.Ordinal)
            && (isServerDown || isAgentDown);
    }

    /// <summary>Without an agent token, ACLs prevent a server from completing its entry in the catalog.</summary>
    public static CheckVerdict CheckAgentTokens(CheckSubject subject)
    {
        if (FindServersThatKeepLogging(subject, CatalogRules.IsUnknownToken) is [_, ..] serversWithUnknownToken)
        {
            return ReportUnknownTokens(subject, serversWithUnknownToken);
        }

        if (subject.Read(SetEvidence.ServerTokens).Shows(static tokens => tokens.LacksDnsToken))
        {
            return CheckVerdict.Failed(
                "DNS queries fail, because Consul does not know the servers' token for DNS. "
                    + "A restore of older data removes that token.",
                new Suggestion.Configure($"New-ConsulToken dns {subject.Name} -For Dns")
            );
        }

        if (subject.Read(SetEvidence.ServerTokens).IfRead() is { ServersWithoutDns: [_, ..] serversWithoutDns })
        {
            return CheckVerdict.Failed(
                $"DNS queries fail on {Phrases.List(serversWithoutDns)}. "
                    + "A server that is down while the token for DNS changes keeps the revoked token.",
                new Suggestion.Configure($"New-ConsulToken dns {subject.Name} -For Dns")
            );
        }

        // After a restore, an entry is also incomplete, until the agent's next full sync. A complete entry can be from
        // before the token was lost.
        IReadOnlyList<CatalogNode>? nodes = subject.Read(SetEvidence.Catalog).IfRead();
        string[] serversWithIncompleteEntry = nodes is null
            ? []
            : CatalogRules.FindPodsWithoutAgentToken(subject.Observation, nodes).GetNames();
        // A new release rejects updates until its Job has set the tokens, so an old rejection proves nothing.
        IEnumerable<string> serversRejectedOnce =
            from log in subject.Get(SetEvidence.Serving).Logs.Items
            from line in RepeatedLine.GetCurrentWarnings(log)
            where CatalogRules.IsRejection(line.Text)
            where subject.Observation.ObservedAt - line.Time < LogTail.RecentWindow
            select log.Pod;
        string[] rejectedServers =
        [
            .. serversWithIncompleteEntry
                .Intersect(serversRejectedOnce)
                .Union(FindServersThatKeepLogging(subject, CatalogRules.IsRejection)),
        ];
        string[] startingServers = subject.Observation.Pods.Where(subject.IsStarting).GetNames();
        string[] serversWithoutToken = [.. rejectedServers.Except(startingServers)];
        if (serversWithoutToken.Length > 0)
        {
            return ReportMissingTokens(subject, serversWithoutToken);
        }

        if (rejectedServers.Length > 0)
        {
            return CheckVerdict.Skipped(
                $"These servers have just started, and have no valid agent token yet: {Phrases.List(rejectedServers)}. "
                    + "Check again in a minute."
            );
        }

        if (nodes is null)
        {
            return CheckVerdict.Skipped(
                subject.Workload.Credentials.Token is null
                    ? "Only servers with ACLs need agent tokens, and the set has no Secret with an ACL token."
                    : "Cannot read Consul's catalog, which shows whether the servers have agent tokens."
            );
        }

        string[] servers = [.. serversWithIncompleteEntry.Except(startingServers)];
        CheckVerdict verdict =
            servers.Length > 0
                ? CheckVerdict.Skipped(
                    $"The catalog entries of these servers are not complete yet: {Phrases.List(servers)}. "
                        + "After a restore, the servers need a few minutes to update them."
                )
                : CheckVerdict.Passed("All servers can update their entries in the catalog.");
        return subject.RecentLogs.CheckAnyShowsWarnings() ?? subject.RecentLogs.NameGaps(verdict);
    }

    // An agent repeats each update within 30 seconds. The first leader of a set creates the tokens only after its
    // election.
    private static string[] FindServersThatKeepLogging(CheckSubject subject, Func<string, bool> matches)
    {
        return [.. subject.Get(SetEvidence.Serving).Logs.Items.Where(KeepsLogging).Select(static log => log.Pod)];

        bool KeepsLogging(LogTail log)
        {
            LogLine[] lines = [.. RepeatedLine.GetCurrentWarnings(log).Where(line => matches(line.Text))];
            return lines is [var firstLine, .., var lastLine]
                && lastLine.Time - firstLine.Time > TimeSpan.FromSeconds(10)
                && subject.Observation.ObservedAt - lastLine.Time < LogTail.RecentWindow;
        }
    }

    // Another run of the chart's Job does not help while the present one cannot complete.
    private static CheckVerdict ReportMissingTokens(CheckSubject subject, string[] servers)
    {
        string? obstacle = subject switch
        {
            { Observation.Consul: null } => "A token can be set only when Consul responds.",
            { UnfinishedAclJob: { } job } => $"The {job.Id}, which sets the tokens, has not completed.",
            _ => null,
        };
        if (obstacle is not null)
        {
            return CheckVerdict.Warning(
                $"Without an ACL token for the agent, {Phrases.List(servers)} cannot update the catalog. {obstacle}",
                Suggestion.ShowFacts(subject.Name),
                servers
            );
        }

        return CheckVerdict.Warning(
            CatalogRules.DescribeMissingToken(subject.Workload, servers),
            SuggestShowChart(subject.Workload),
            servers
        );
    }

    // Helm does not record where a chart came from, so only the user can write the command for the upgrade.
    private static Suggestion.Show? SuggestShowChart(ObservedWorkload workload) =>
        workload is { IsFromChart: true, Release: { } release } ? new($"helm history {release} --max 1") : null;

    // The servers of the module mount a valid token, so the command needs none on its command line. A restart would not
    // help, because Consul stores the token.
    private static CheckVerdict ReportUnknownTokens(CheckSubject subject, string[] servers)
    {
        const string Script =
            "export CONSUL_HTTP_TOKEN=$(grep -oE agent.:.?.[0-9a-f-]{36} /consul/secrets/secrets.json | tail -c 37); "
            + "for a; do printf %s $CONSUL_HTTP_TOKEN | consul acl set-agent-token -http-addr=$a agent - || exit; done";
        ObservedWorkload workload = subject.Workload;
        string problem =
            $"Consul does not know the agent token of {Phrases.List(servers)}, "
            + "so services and checks that are registered there are not updated.";
        // A set from the user's manifest can mount its token elsewhere.
        if (
            subject.Get(SetEvidence.Serving).ClientService is null
            || workload is not { Credentials.Token: not null, ServiceName: { } service }
        )
        {
            return CheckVerdict.Failed(
                $"{problem} {CatalogRules.SuggestTokenFix(workload)}",
                SuggestShowChart(workload),
                servers
            );
        }

        IEnumerable<ShellCommand> addresses =
            from pod in subject.Observation.Pods
            where servers.Contains(pod.Name)
            let port = pod.ConsulPort
            let url = FormattableString.Invariant($"{port.Scheme}://{pod.Name}.{service}:{port.Number}")
            select ShellCommand.Create($" {url}");
        var fix = new Suggestion.Configure($"kubectl exec {servers[0]} -- sh -c {Script} sh{addresses}");
        return CheckVerdict.Failed($"{problem} Set the token from the servers' Secret again.", fix, servers);
    }
}
