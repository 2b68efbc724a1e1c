using System.Text.RegularExpressions;
using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>
/// The rules for a start without any running server. They warn about a healthy set, and explain one that is down.
/// </summary>
internal static partial class StartRules
{
    // The time for all Pods to start, to repeat a failed join after 30 seconds, and to elect a leader.
    private static readonly TimeSpan MaxColdStartTime = TimeSpan.FromMinutes(2);

    /// <summary>Returns whether a Pod becomes ready only if the set has a leader.</summary>
    public static bool IsReadyOnlyWithLeader(ObservedStart start) =>
        start.Probes.Any(static probe => probe.Kind != "liveness" && NeedsLeader(probe));

    /// <summary>Returns whether a probe asks Consul something that an agent cannot answer by itself.</summary>
    public static bool NeedsLeader(ObservedProbe probe)
    {
        // Without a leader, its address is an empty text with the status 200. So only a command that reads the response
        // fails.
        bool readsLeader = !probe.IsRequest && LeaderTestPattern().IsMatch(probe.Text);
        return readsLeader
            || RequestPattern()
                .Matches(probe.Text)
                .Any(static request => !LocalRequestPattern().IsMatch(request.Value));
    }

    /// <summary>
    /// Returns the problem of a set whose first Pod waits for servers that Kubernetes creates only after it.
    /// </summary>
    public static StartProblem DescribeOrderedStartDeadlock(ObservedWorkload workload) =>
        new(
            "With 'podManagementPolicy: OrderedReady', Kubernetes creates the other Pods only when "
                + $"{workload.Name}-{workload.FirstOrdinal} is ready, but that Pod is ready only with a leader, "
                + "which needs the other servers.",
            "Set 'podManagementPolicy: Parallel' in the manifest. Kubernetes cannot change this field, "
                + "so delete the StatefulSet without its Pods and volumes ("
                + workload.Scope.FormatCommand($"kubectl delete statefulset {workload.Name} --cascade=orphan")
                + "), and apply the manifest again."
        );

    /// <summary>
    /// Kubernetes starts the liveness probe only after the startup probe has passed, so the first one that needs a
    /// leader decides.
    /// </summary>
    public static StartProblem? CheckProbes(ObservedStart start)
    {
        ObservedProbe[] probes =
        [
            .. start.Probes.Where(static probe => probe.Kind != "readiness" && NeedsLeader(probe)),
        ];
        ObservedProbe? probe = probes.FirstOrDefault(static probe => probe.Kind == "startup")
            ?? probes.FirstOrDefault();
        if (probe is null || probe.FailureWindow >= MaxColdStartTime)
        {
            return null;
        }

        string timeout = Phrases.Count((int)probe.FailureWindow.TotalSeconds, "second");
        return new StartProblem(
            $"The {probe.Kind} probe needs a leader, and stops a server after {timeout} of an election.",
            $"Remove the {probe.Kind} probe from the Pod template, "
                + "or change the probe to check only whether the agent responds."
        );
    }

    public static IEnumerable<StartProblem> DescribeBrokenEntries(ObservedStart start) =>
        start.BrokenEntries.Select(DescribeBrokenEntry);

    public static StartProblem? CheckDataIsPersistent(ObservedStart start)
    {
        if (start.TemporaryData is not { } folder)
        {
            return null;
        }

        string detail =
            folder.Length == 0
                ? "The servers keep their data only in memory, so it is lost with the Pods."
                : $"The data folder {folder} is not on a persistent volume, so the data is lost with the Pods.";
        return new StartProblem(
            detail,
            "Save a snapshot with Save-ConsulSnapshot. "
                + "Then mount a persistent volume at the data folder of the servers."
        );
    }

    public static StartProblem? FindVolumeWipe(ObservedWorkload workload) =>
        workload.EmptiedBy is { } container
            ? new StartProblem(
                $"{WipedVolumePrecondition.Describe(container)} All data is lost if all servers restart.",
                "Save a snapshot with Save-ConsulSnapshot. Then remove that command from the Pod template."
            )
            : null;

    private static StartProblem DescribeBrokenEntry(BrokenEntry entry)
    {
        const string EncodeOnce = "Store that text under 'stringData', because 'data' needs another encoding.";
        (string flaw, string remedy) = entry.Flaw switch
        {
            EntryFlaw.Missing => (
                "does not exist, although the settings name its file",
                "Add the entry, or correct the setting."
            ),
            EntryFlaw.NotText => (
                "is binary, so it cannot be the value of a variable",
                "Store the text under 'stringData'."
            ),
            EntryFlaw.NotGossipKey => (
                "is not a gossip key, which is the base64 text of 16, 24, or 32 bytes",
                EncodeOnce
            ),
            EntryFlaw.NotCertificate => (
                "is not a certificate in PEM format",
                "Store the PEM text under 'stringData'."
            ),
            EntryFlaw.Expired => ("is a certificate that has expired", "Store a valid certificate."),
            EntryFlaw.OtherKey => (
                "is not the private key of the certificate",
                "Store the certificate together with its own key."
            ),
            _ => (
                "is a certificate that the CA of the servers has not issued",
                "Store a certificate from that CA, or add its issuer to the CA file."
            ),
        };
        return new StartProblem($"The entry '{entry.Key}' of the {entry.Kind} '{entry.Name}' {flaw}.", remedy);
    }

    [GeneratedRegex(@"(?s)status/leader.*(grep|jq|case|test |\[ )|(test |\[ ).*status/leader|consul info.*leader")]
    private static partial Regex LeaderTestPattern();

    // A path of the API, or a command of the CLI with its options.
    [GeneratedRegex(@"/v1/[^\s""'|;]+|(?<![\w.-])consul +[a-z][^|;&\n]*")]
    private static partial Regex RequestPattern();

    [GeneratedRegex(
        @"^/v1/(agent|status)/|^consul +(?!operator|kv|catalog|acl|config|intention|watch|lock|snapshot)|[?&-]stale"
    )]
    private static partial Regex LocalRequestPattern();
}
