using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Collects the facts about one Consul for the page of Get-ConsulDiagnostic.</summary>
internal sealed class DiagnosticSummary(EvidenceStore store, DiagnosticTarget target, SecretFilter filter)
{
    // Each log costs a request, and a DaemonSet can have hundreds of Pods, so the page reads only a sample.
    private const int MaxServerLogs = 7;
    private const int MaxExamplePods = 2;

    public static readonly TimeSpan CheckTimeout = TimeSpan.FromMinutes(2);

    private readonly List<Fact> facts = [];
    private IReadOnlyList<ObservedServer> servers = [];

    public static string ModuleVersion => typeof(DiagnosticSummary).Assembly.GetName().Version!.ToString(3);

    public Installation Installation { get; private set; } = new(target.Servers);

    public SecretFilter Filter => filter;

    public IReadOnlyList<ComponentLog> Logs { get; private set; } = [];

    /// <summary>Empty if the checks could not run.</summary>
    public IReadOnlyList<ConsulPetSetCheck> Checks { get; private set; } = [];

    /// <summary>The Pods whose logs are read: the servers, and examples of the others.</summary>
    public IEnumerable<InstalledPod> ExamplePods => Installation.Workloads.SelectMany(SelectExamples);

    /// <summary>Creates the store of a page. The checks have their own, which belongs to their observation.</summary>
    public static EvidenceStore CreateStore(ClusterConnection cluster, CancellationToken cancellationToken) =>
        new(cluster, TimeSpan.FromSeconds(20), cancellationToken);

    public async Task ReadAsync()
    {
        Task<string> versionRead = ReadKubernetesVersionAsync();
        Installation = await new InstallationReader(store, target).ReadAsync();
        Task secretsRead = new SecretLearner(store, filter).LearnAsync(Installation, target.Workload);
        Logs = await new ComponentLogReader(store).ReadAsync(ExamplePods);
        NameSkippedLogs();

        // The checks come after the logs, because a server logs the requests that it denies.
        await Task.WhenAll(secretsRead, RunChecksAsync());

        AddVersions(await versionRead);
        AddFindings();
        AddSettings();
        InstalledPod[] pods = [.. Installation.Pods];
        var workloadFacts = new WorkloadFacts(target, store.Now);
        facts.AddRange(Installation.Workloads.SelectMany(workloadFacts.Describe));
        facts.AddRange(ClientSettings.Describe(servers));
        facts.AddRange(Installation.UnusedClaims.Select(workloadFacts.DescribeUnusedClaim));
        facts.AddRange(ReleaseFacts.Describe(Installation.ReleaseObjects));
        facts.AddRange(Installation.UnsyncedResources.Select(workloadFacts.Describe));
        facts.AddRange(Installation.NetworkPolicies.Select(NetworkFacts.DescribePolicy));
        facts.AddRange(Installation.Services.Select(service => NetworkFacts.DescribeService(service, pods)));
        facts.AddRange(EventFacts.Describe(Installation.Warnings, pods, store.Now));
        facts.AddRange(LogFacts.Describe(Logs, target.Servers.Namespace, store.Now));
    }

    /// <param name="applicationFacts">The facts about an application, which come first in each section.</param>
    public string Render(IEnumerable<Fact> applicationFacts)
    {
        string title = FormattableString.Invariant($"Consul in {target.Workload.FullName} at {store.Now:u}");
        IEnumerable<Fact> unreadFacts =
            from item in store.UnreadParts.Order()
            group item.Part by item.Reason into parts
            select Fact.Unread(Phrases.List([.. parts.Distinct()], maxNames: 8), parts.Key);
        return SummaryPage.Render(title, [.. applicationFacts, .. facts, .. unreadFacts], filter);
    }

    private IEnumerable<InstalledPod> SelectExamples(InstalledWorkload workload) =>
        workload.Id == target.Servers
            ? workload.Pods.OrderBy(static pod => pod.Facts.IsFaulty ? 0 : 1).Take(MaxServerLogs)
            : workload.SelectExamples(MaxExamplePods);

    private void NameSkippedLogs()
    {
        foreach (InstalledWorkload workload in Installation.Workloads)
        {
            int skippedCount = workload.Pods.Count - SelectExamples(workload).Count();
            if (skippedCount > 0)
            {
                string part = $"Logs of {Phrases.Count(skippedCount, "Pod")} of {workload.Id.Name}";
                store.AddUnread(part, "Other Pods of the workload serve as examples.");
            }
        }
    }

    private Task<bool> RunChecksAsync() =>
        store.TryPartAsync("Checks", target.IsOnlyRelease ? CheckReleaseAsync : CheckServersAsync, CheckTimeout);

    private async Task CheckServersAsync(CancellationToken cancellationToken)
    {
        if (!target.IsPetSet)
        {
            throw new IOException($"The {target.Servers.Kind} '{target.Servers.Name}' is not a pet set.");
        }

        var checker = new PetSetChecker(store.Cluster);
        (PetSetObservation set, CollectedEvidence evidence) = await checker.ObserveAsync(
            target.Workload,
            cancellationToken
        );
        Checks = PetSetChecks.Run(set, evidence);
        servers = set.Servers;
        if (servers.All(static server => server.Settings.Count == 0))
        {
            store.AddUnread("Settings in effect", "No server has reported them. The token needs agent:read.");
        }
    }

    private async Task CheckReleaseAsync(CancellationToken cancellationToken)
    {
        var finder = new ReleaseFinder(store.Cluster, target.Servers.Namespace);
        CheckVerdict verdict = ReleaseCheck.Evaluate(
            await finder.ReadAsync(target.Workload, cancellationToken),
            store.Now
        );
        string text = $"The release has no servers. {verdict.Detail}";
        facts.Add(new Fact(PageSection.Findings, null, text, FactPriority.High));
    }

    private async Task<string> ReadKubernetesVersionAsync()
    {
        int? minor = null;
        await store.TryPartAsync("Version of Kubernetes", async token =>
            minor = await store.Cluster.Api.ReadMinorVersionAsync(token)
        );
        return minor is null ? "unknown" : $"1.{minor}";
    }

    private void AddVersions(string kubernetesVersion)
    {
        string text = $"ConsulPets {ModuleVersion}, Kubernetes {kubernetesVersion}, {target.Workload.Image}".TrimEnd(
            ' ',
            ','
        );
        facts.Add(new Fact(PageSection.Versions, null, text, FactPriority.High));
        if (Installation.Release is { } release)
        {
            string age = Fact.FormatAge(store.Now - (release.Created ?? store.Now));
            text =
                $"Helm release {target.Workload.Release}: chart {release.Chart}, "
                + $"revision {release.Number} is {release.Status}, age={age}";
            string? reason = release.Status == "deployed" ? null : $": {ReleaseReader.GetReason(release)}";
            facts.Add(new Fact(PageSection.Versions, null, text + reason, FactPriority.High));
        }
    }

    private void AddFindings()
    {
        if (Checks.Count > 0)
        {
            facts.AddRange(FindingFacts.Describe("Test-ConsulPetSet", Checks));
        }
    }

    private void AddSettings()
    {
        Setting[] values = [.. SettingReader.Read(string.Empty, Installation.Release?.Values ?? default)];
        Setting[] settings =
        [
            .. from map in Installation.ServerConfigMaps
            from file in map.Map("data")
            where Path.GetExtension(file.Key) is ".json" or ".hcl"
            from setting in SettingReader.ReadText(string.Empty, file.Value)
            select setting,
        ];
        filter.Learn(values.Concat(settings));
        Add(PageSection.Values, values, FactPriority.High);

        // With Helm, the user's own settings are among the values.
        Add(PageSection.Settings, settings, values.Length > 0 ? FactPriority.Low : FactPriority.Normal);

        void Add(PageSection section, Setting[] items, FactPriority priority)
        {
            IEnumerable<string> lines = Fact.Wrap(items.Select(static item => $"{item}").Distinct());
            facts.AddRange(lines.Select(line => new Fact(section, null, line, priority)));
        }
    }
}
