using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Collects the facts about one Consul for the page of Get-ConsulDiagnostic.</summary>
internal sealed class DiagnosticSummary(EvidenceStore store, DiagnosticTarget target, SecretFilter filter)
{
    // Each log costs a request, and a DaemonSet can have hundreds of Pods, so the page reads only a sample.
    private const int MaxServerLogs = 7;
    private const int MaxExamplePods = 2;

    public static readonly TimeSpan CheckTimeout = TimeSpan.FromMinutes(2);

    private readonly List<Fact> facts = [];
    private readonly ReleaseReader releaseReader = new(store, target.Workload);

    public static string ModuleVersion => typeof(DiagnosticSummary).Assembly.GetName().Version!.ToString(3);

    public Installation Installation { get; private set; } = new();

    /// <summary>Null if the servers are not a pet set, or cannot be observed.</summary>
    public PetSetObservation? Set { get; private set; }

    public SecretFilter Filter => filter;

    public IReadOnlyList<ComponentLog> Logs { get; private set; } = [];

    /// <summary>Empty if the checks could not run.</summary>
    public IReadOnlyList<ConsulPetSetCheck> Checks { get; private set; } = [];

    /// <summary>The Pods whose logs are read: the servers, and examples of the others.</summary>
    public IEnumerable<InstalledPod> ExamplePods => Installation.Workloads.SelectMany(SelectExamples);

    public async Task ReadAsync()
    {
        Task<int?> versionRead = store.ReadPartAsync("Version of Kubernetes", store.Cluster.Api.ReadMinorVersionAsync);

        // The checks share the lists of the page, which must not be older than their observation.
        Set = target.IsOnlyRelease ? null : await store.ReadPartAsync("Checks", ObserveAsync, CheckTimeout);
        var releaseRead = releaseReader.ReadContentAsync();
        Task<Fact[]?> findingsRead = store.ReadPartAsync("Checks", RunChecksAsync, CheckTimeout);
        Task<Fact[]?> anonymousRead = store.ReadPartAsync("Anonymous token", ReadAnonymousTokenAsync);
        Installation = await new InstallationReader(store, target).ReadAsync();
        Task secretsRead = new SecretLearner(store, filter).LearnAsync(Installation, target.Workload);
        Logs = await new ComponentLogReader(store).ReadAsync(ExamplePods);
        NameSkippedLogs();
        await secretsRead;

        (HelmRevision? release, ReleaseObject[] objects) = await releaseRead;
        AddVersions(await versionRead, release);
        AddSettings(release);
        facts.AddRange(await findingsRead ?? []);
        facts.AddRange(await anonymousRead ?? []);
        InstalledPod[] pods = [.. Installation.Pods];
        var workloadFacts = new WorkloadFacts(target, store.Now);
        facts.AddRange(Installation.Workloads.SelectMany(workloadFacts.Describe));
        facts.AddRange(Installation.UnusedClaims.Select(workloadFacts.DescribeUnusedClaim));
        facts.AddRange(ReleaseFacts.Describe(objects));
        facts.AddRange(Installation.UnsyncedResources.Select(workloadFacts.Describe));
        facts.AddRange(Installation.NetworkPolicies.Select(NetworkFacts.DescribePolicy));
        facts.AddRange(Installation.Services.Select(service => NetworkFacts.DescribeService(service, pods)));
        facts.AddRange(EventFacts.Describe(Installation.Warnings, pods, store.Now));
        facts.AddRange(LogFacts.Describe(Logs, target.Servers, store.Now));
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

    private Task<PetSetObservation> ObserveAsync(CancellationToken cancellationToken) =>
        target.IsPetSet
            ? new PetSetChecker(store.Cluster).ObserveServersAsync(target.Workload, cancellationToken)
            : throw new IOException($"The {target.Servers.Kind} '{target.Servers.Name}' is not a pet set.");

    private async Task<Fact[]> RunChecksAsync(CancellationToken cancellationToken)
    {
        if (target.IsOnlyRelease)
        {
            ObservedRelease release = await releaseReader.ReadAsync(cancellationToken);
            string text = $"The release has no servers. {ReleaseCheck.Evaluate(release, store.Now).Detail}";
            return [new Fact(PageSection.Findings, null, text, FactPriority.High)];
        }

        if (Set is null)
        {
            return [];
        }

        var checker = new PetSetChecker(store.Cluster);
        var (set, evidence) = await checker.CollectAsync(store, Set).WaitAsync(cancellationToken);
        Checks = PetSetChecks.Run(set, evidence);
        return
        [
            .. FindingFacts.Describe("Test-ConsulPetSet", Checks),
            .. ClientSettings.Describe(set.Servers),
            .. ClientSettings.Describe(evidence.Find(SetEvidence.Certificates) ?? []),
        ];
    }

    // Without ACLs, a server would log the request as an error.
    private async Task<Fact[]> ReadAnonymousTokenAsync(CancellationToken cancellationToken)
    {
        if (Set?.Consul is null || !Set.Servers.Any(ClientSettings.HasAcls))
        {
            return [];
        }

        var reader = new GrantReader(store.Cluster.Agent(Set));
        List<string> lines = await reader.ReadAsync($"token/{AclToken.AnonymousAccessor}", cancellationToken);
        return [.. lines.Select(static line => new Fact(PageSection.Anonymous, null, line, FactPriority.Normal))];
    }

    private void AddVersions(int? kubernetesMinor, HelmRevision? release)
    {
        string kubernetes = kubernetesMinor is null ? "unknown" : $"1.{kubernetesMinor}";
        string text = $"ConsulPets {ModuleVersion}, Kubernetes {kubernetes}, {target.Workload.Image}".TrimEnd(' ', ',');
        facts.Add(new Fact(PageSection.Versions, null, text, FactPriority.High));
        if (release is not null)
        {
            string age = Fact.FormatAge(store.Now - (release.Created ?? store.Now));
            text =
                $"Helm release {target.Workload.Release}: chart {release.Chart}, "
                + $"revision {release.Number} is {release.Status}, age={age}";
            string? reason = release.Status == "deployed" ? null : $": {ReleaseReader.GetReason(release)}";
            facts.Add(new Fact(PageSection.Versions, null, text + reason, FactPriority.High));
        }
    }

    private void AddSettings(HelmRevision? release)
    {
        JsonElement allValues = release?.Values ?? default;
        Setting[] values = [.. SettingReader.Read(string.Empty, allValues, release?.DefaultValues ?? default)];
        Setting[] settings =
        [
            .. from map in Installation.ServerConfigMaps
            from file in map.Map("data")
            where Path.GetExtension(file.Key) is ".json" or ".hcl"
            from setting in SettingReader.ReadText(string.Empty, file.Value)
            select setting,
        ];
        filter.Learn(SettingReader.Read(string.Empty, allValues).Concat(settings));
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
