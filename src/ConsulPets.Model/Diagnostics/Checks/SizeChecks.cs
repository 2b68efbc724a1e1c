using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

internal static class SizeChecks
{
    // Consul's documentation lists no larger deployment.
    private const int MaxServers = 7;

    public static CheckVerdict CheckSize(CheckSubject subject)
    {
        ObservedWorkload workload = subject.Workload;
        bool isStatefulSet = workload.Kind == PetSetKind.StatefulSet;
        int size = subject.Observation.ExpectedVotersWithNeighbors;
        if (workload.Deleting)
        {
            return CheckVerdict.Failed("The pet set is being deleted.");
        }

        if (workload.Replicas == 0)
        {
            return isStatefulSet
                ? CheckVerdict.Warning("The pet set is suspended.", subject.SuggestResume())
                : CheckVerdict.Warning("No node accepts the Pods.");
        }

        if (size % 2 == 0)
        {
            bool canResize = isStatefulSet && subject.HasLeader && !subject.Observation.HasNonVoters;
            Suggestion? fix = canResize ? new Suggestion.Resize(workload.Replicas + 1) : null;
            return CheckVerdict.Warning(SizeRules.DescribeEvenSize(size), fix);
        }

        if (size > MaxServers)
        {
            return CheckVerdict.Warning($"{size} servers make each write slower. Use at most {MaxServers}.");
        }

        if (subject.Observation.Consul is { HasLeader: true, Quorum: { } quorum } && quorum.Voters > size)
        {
            return CheckVerdict.Warning(
                $"Raft has {quorum.Voters} voters for {Phrases.Count(size, "server")}.",
                new Suggestion.Show($"Get-ConsulRaftPeer -PetSet {subject.Name}")
            );
        }

        string unit = size == workload.Replicas + subject.Observation.NeighborServers ? "server" : "voter";
        string location = subject.Observation.Neighbors.Count > 0 ? $" in {DescribeSets(subject)}" : string.Empty;
        return CheckVerdict
            .Passed($"{Phrases.Count(size, unit)}{location}.")
            .NameUnread("the number of voters in Raft", subject.Observation.Consul?.Quorum is null);
    }

    /// <summary>Returns null if a tool owns the number of servers, or if other sets have servers too.</summary>
    public static Suggestion? SuggestThreeServers(CheckSubject subject) =>
        subject.Observation is { Workload: { Kind: PetSetKind.StatefulSet, DeploymentTool: null }, Neighbors.Count: 0 }
            ? new Suggestion.Resize(3)
            : null;

    private static string DescribeSets(CheckSubject subject) =>
        Phrases.List(subject.Observation.Neighbors.Select(static other => other.Workload.Name).Prepend(subject.Name));

    /// <summary>
    /// As many servers without data as <c>bootstrap_expect</c> start a second cluster if they find each other while the
    /// other servers are down. The others then join as followers and lose their data, although Raft reports all servers
    /// as healthy.
    /// </summary>
    public static CheckVerdict CheckBootstrapExpect(CheckSubject subject)
    {
        if (subject.Read(SetEvidence.Bootstrap).TryGet(out ObservedBootstrap? bootstrap, out ObservedFailure? failure))
        {
            bool lacksEvidence = bootstrap is { Fixed: null, Configured: [] } && subject.Observation.Consul is null;
            return CheckBootstrapExpect(subject, bootstrap).NameUnread("the value that the servers use", lacksEvidence);
        }

        bool canAskServers =
            GetReportedBootstrapExpect(subject).Any() || subject.CheckConsulIsReadable(needsRaft: false) is null;
        return failure.ErrorId == ErrorId.KubernetesForbidden && canAskServers
            ? CheckBootstrapExpect(subject, new ObservedBootstrap([], null))
                .NameUnread("the value in the ConfigMaps", subject.Read(SetEvidence.Bootstrap))
            : subject.ReportUnreadable("bootstrap_expect", failure);
    }

    private static CheckVerdict CheckBootstrapExpect(CheckSubject subject, ObservedBootstrap bootstrap)
    {
        int size = CountClusterServers(subject);
        int[] values = bootstrap.Fixed is { } fixedValue ? [fixedValue] : [.. bootstrap.Configured];
        if (values.Length == 0)
        {
            // Without a readable file, the servers report the value that they started with.
            values = [.. GetReportedBootstrapExpect(subject)];
        }

        if (subject.Workload.Replicas == 0 || values.All(value => value == size))
        {
            return CheckVerdict.Passed(
                values.Length == 0 ? "bootstrap_expect is not set." : $"bootstrap_expect is {values[0]}."
            );
        }

        int wrongValue = values.First(value => value != size);
        string consequence =
            wrongValue > size
                ? "If all volumes are lost, the servers cannot elect a leader."
                : $"{Phrases.Count(wrongValue, "server")} without data can start a second cluster.";
        string detail = $"bootstrap_expect is {wrongValue} for {Phrases.Count(size, "server")}. {consequence}";
        if (bootstrap is { Fixed: null, Configured.Count: > 0 } && subject.Workload.Kind == PetSetKind.StatefulSet)
        {
            int replicas = subject.Workload.Replicas;
            if (WasScaledDownFrom(subject, wrongValue))
            {
                return CheckVerdict.Warning(
                    $"{detail} Another tool has scaled the set down from {wrongValue}, and the volumes remain.",
                    subject.HasLeader ? new Suggestion.Resize(wrongValue) : null
                );
            }

            // An even number of servers has its own warning, and one command fixes both.
            bool isEven = subject.Observation.ExpectedVotersWithNeighbors % 2 == 0;
            int desiredReplicas = isEven && !subject.Observation.HasNonVoters ? replicas + 1 : replicas;
            return CheckVerdict.Warning(detail, subject.HasLeader ? new Suggestion.Resize(desiredReplicas) : null);
        }

        // With another strategy, Kubernetes replaces the servers without asking Raft as soon as the manifest is
        // applied.
        return subject.Get(SetEvidence.Update).IsOnDelete
            ? CheckVerdict.Warning($"{detail} Correct the manifest, apply it, and run Update-ConsulPetSet.")
            : CheckVerdict.Warning(
                $"{detail} Set the update strategy to OnDelete. Then correct the manifest, apply it, "
                    + "and run Update-ConsulPetSet.",
                UpdateChecks.SuggestOnDelete(subject)
            );
    }

    /// <summary>
    /// The server configuration sets MinQuorum only at bootstrap, so it stays the same when the size changes. If it is
    /// too low, Autopilot can remove so many failed servers that the others lose quorum (hashicorp/consul#5922).
    /// </summary>
    public static CheckVerdict CheckMinQuorum(CheckSubject subject)
    {
        Result<AutopilotConfiguration> result = subject.Read(SetEvidence.Autopilot);
        if (!result.TryGet(out AutopilotConfiguration? autopilot, out ObservedFailure? failure))
        {
            return subject.CheckConsulIsReadable() ?? subject.ReportUnreadable("Autopilot's configuration", failure);
        }

        if (!autopilot.HasMinQuorum)
        {
            return CheckVerdict.Skipped("This Consul version has no MinQuorum.");
        }

        int size = Math.Max(
            subject.Observation.ExpectedVotersWithNeighbors,
            subject.Observation.Consul?.Quorum?.HealthyVoters ?? 0
        );
        int majority = RaftQuorum.Majority(size);
        string detail = $"MinQuorum is {autopilot.MinQuorum} for {Phrases.Count(size, "server")}.";
        if (subject.Workload.Replicas == 0 || autopilot.MinQuorum == majority)
        {
            return CheckVerdict.Passed(detail);
        }

        string consequence = autopilot switch
        {
            { CleanupDeadServers: false } => "MinQuorum has no effect while CleanupDeadServers is off.",
            _ when autopilot.MinQuorum < majority => "Autopilot can remove too many failed servers.",
            _ => "Autopilot keeps failed servers as voters for too long.",
        };
        return CheckVerdict.Warning($"{detail} {consequence}", new Suggestion.SetMinQuorum(majority));
    }

    // Returns whether servers are missing that had volumes. Resize-ConsulPetSet would have changed bootstrap_expect
    // too.
    private static bool WasScaledDownFrom(CheckSubject subject, int size)
    {
        ObservedWorkload workload = subject.Workload;
        int missingCount = size - workload.Replicas;
        return missingCount > 0
            && Enumerable.Range(workload.FirstOrdinal + workload.Replicas, missingCount).All(HasClaim);

        bool HasClaim(int ordinal) =>
            subject.Observation.Claims.Any(claim => claim.Ordinal == ordinal && !claim.Deleting);
    }

    // Other pet sets and virtual machines can belong to the same cluster. For bootstrap_expect, Consul counts standby
    // servers, but no read replicas.
    private static int CountClusterServers(CheckSubject subject)
    {
        PetSetObservation set = subject.Observation;
        int readReplicas = set.PodsWithNeighbors.Count(set.IsReadReplica);
        int serversInKubernetes = set.Workload.Replicas + set.NeighborServers - readReplicas;
        int serversInRaft = set.Consul?.Quorum is { } quorum ? quorum.HealthyVoters + set.Consul.Standbys : 0;
        return Math.Max(serversInKubernetes, serversInRaft);
    }

    private static IEnumerable<int> GetReportedBootstrapExpect(CheckSubject subject) =>
        from member in subject.Observation.Consul?.LiveServers ?? []
        where member.BootstrapExpect is > 1
        select member.BootstrapExpect!.Value;
}
