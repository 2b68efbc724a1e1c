using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Saves the state and the logs of a set. Each part is read on its own, and a part that fails is listed as missing.
/// </summary>
internal sealed class DiagnosticSaver(EvidenceStore store, ObservedWorkload set, SecretFilter filter)
{
    private readonly DiagnosticArchive archive = new(filter);
    private readonly ClusterConnection cluster = store.Cluster;
    private readonly KubernetesApi api = store.Cluster.Api;
    private readonly CancellationToken cancellationToken = store.StopToken;

    /// <param name="token">The user's own ACL token, which the file must not contain either.</param>
    public async Task<ConsulDiagnostic> SaveAsync(string path, bool overwrites, string? token)
    {
        if (!overwrites && File.Exists(path))
        {
            throw new ConsulPetsException(
                ErrorId.DiagnosticExists,
                $"The file '{path}' already exists.",
                "Specify another path, or use -Force to replace the file.",
                path
            );
        }

        filter.AddSecret(token ?? string.Empty);
        string version = DiagnosticSummary.ModuleVersion;
        string headline = FormattableString.Invariant(
            $"{set.Kind} {set.FullName}, saved at {cluster.Clock.GetUtcNow():u} by ConsulPets {version}."
        );
        string[] missingParts = await UserFile.WriteAsync(
            path,
            overwrites,
            async temporaryPath =>
            {
                using FileStream file = UserFile.CreateSecret(temporaryPath);
                DiagnosticSummary summary = await CollectAsync();
                cluster.OnWaiting?.Invoke("removing secrets");
                return archive.Write(file, headline, summary, cancellationToken);
            },
            ErrorId.DiagnosticUnwritable,
            "Specify a file in an existing folder that you can write to and that has enough space."
        );
        return new ConsulDiagnostic
        {
            Namespace = set.Namespace,
            Context = api.Connection.Context,
            KubeConfig = api.Connection.Choice.KubeConfig,
            PetSet = set.Name,
            Path = path,
            Size = new FileInfo(path).Length,
            Missing = missingParts,
        };
    }

    private async Task<DiagnosticSummary> CollectAsync()
    {
        cluster.OnWaiting?.Invoke("reading objects, logs, and the state of each server");
        DiagnosticTarget target = await DiagnosticTarget.FromPetSetAsync(store, set);
        var summary = new DiagnosticSummary(store, target, filter);
        await summary.ReadAsync();
        AddChecks(summary);
        AddComponents(summary);

        IReadOnlyList<InstalledPod> pods = summary.Installation.Workloads[0].Pods;
        await AddObjectsAsync(KubernetesResource.FromKind(set.Kind), async () =>
            [await store.GetWorkloadAsync(set, cancellationToken)]
        );
        foreach (InstalledPod pod in pods)
        {
            archive.Add($"kubernetes/pods/{pod.State.Name}.yaml", pod.Json, pod.ConsulContainerNames);
        }

        if (pods.Count < set.Replicas)
        {
            archive.AddMissing(
                "servers",
                FormattableString.Invariant($"Only {pods.Count} of {set.Replicas} Pods were found.")
            );
        }

        // During an update, Pods refer to other objects than the template.
        var template = new TemplateReferences(target.Json);
        IEnumerable<string> configMaps = template.ConfigMaps.Union(
            pods.SelectMany(static pod => pod.References.ConfigMaps)
        );
        LogSource[] sources = [.. pods.SelectMany(static pod => LogSource.FromPod(pod.Json))];
        await Task.WhenAll([
            TryAddAsync("events.txt", () => AddEventsAsync(summary.Installation, sources)),
            AddMatchingObjectsAsync(KubernetesResource.Claims, claim => BelongsToSet(claim.Name(), sources)),
            AddMatchingObjectsAsync(KubernetesResource.Services, template.IsServedBy),
            TryAddAsync("kubernetes/poddisruptionbudgets", () => AddBudgetsAsync(template)),
            .. configMaps.Select(AddConfigMapAsync),
            .. sources.Where(static source => source.HasLog).Select(AddLogsAsync),
            .. sources
                .Where(static source => source.IsConsul)
                .Select(source => TryAddAsync($"servers/{source.Name}", () => AddServerStateAsync(source.Pod))),
        ]);
        return summary;
    }

    private void AddComponents(DiagnosticSummary summary)
    {
        foreach (InstalledWorkload workload in summary.Installation.Workloads.Skip(1))
        {
            WorkloadId id = workload.Id;
            string kind = id.Kind.ToLowerInvariant();
            string folder = $"components/{id.Namespace}/{kind}-{id.Name}";
            if (workload.Json.ValueKind == JsonValueKind.Object)
            {
                archive.Add($"{folder}/{kind}.yaml", workload.Json, workload.ConsulContainerNames);
            }

            foreach (InstalledPod pod in workload.Pods.Intersect(summary.ExamplePods))
            {
                archive.Add($"{folder}/{pod.State.Name}/pod.yaml", pod.Json, pod.ConsulContainerNames);
            }

            foreach (ComponentLog log in summary.Logs.Where(log => log.Pod.State.Owner == id))
            {
                string file = NameLog($"{folder}/{log.Pod.State.Name}", log.Container.Text("name"), log.IsPrevious);
                archive.Add(file, log.Content.Lines.Select(FormatLine));
            }
        }

        foreach (JsonElement service in summary.Installation.Services)
        {
            archive.Add($"kubernetes/services/{service.Name()}.yaml", service);
        }
    }

    private static string NameLog(string folder, string container, bool isPrevious) =>
        isPrevious ? $"{folder}/{container}.previous.log" : $"{folder}/{container}.log";

    private static string FormatLine((DateTimeOffset Time, string Text) line) =>
        FormattableString.Invariant($"{line.Time.UtcDateTime:o} {line.Text}");

    private bool BelongsToSet(string name, LogSource[] sources)
    {
        if (name == set.Name || sources.Any(source => source.Pod.Name == name || source.Pod.Claims.Contains(name)))
        {
            return true;
        }

        IEnumerable<string> prefixes = set.ClaimTemplates.Select(claim => $"{claim}-{set.Name}").Append(set.Name);
        return prefixes.Any(prefix => PodNaming.ParseOrdinal(name, prefix) is not null);
    }

    private void AddChecks(DiagnosticSummary summary)
    {
        if (summary.Checks.Count == 0)
        {
            archive.AddMissing("checks.txt", "The checks could not run. For the reason, see summary.md.");
            return;
        }

        IEnumerable<string> lines = summary
            .Checks.Select(static check => check.WithoutLogs())
            .Select(static check => check.Fix is null ? $"{check}" : $"{check}\n  Fix: {check.Fix}");
        archive.Add("checks.txt", lines);
    }

    private async Task AddEventsAsync(Installation installation, LogSource[] sources)
    {
        IEnumerable<string> lines = (await ListAsync(KubernetesResource.Events))
            .Where(item => BelongsToSet(item.Text("involvedObject", "name"), sources))
            .UnionBy(installation.Warnings, static item => item.Uid())
            .OrderBy(EventFacts.GetTime)
            .Select(item => DescribeEvent(item, installation));
        archive.Add("events.txt", lines);
    }

    private static string DescribeEvent(JsonElement item, Installation installation)
    {
        string subject = $"{item.Text("type")} {item.Text("involvedObject", "name")} {item.Text("reason")}";
        long count = item.Number("count") ?? 1;
        string message = EventFacts.GetMessage(item, installation.Pods);
        return FormattableString.Invariant($"{EventFacts.GetTime(item):u} {subject} (x{count}): {message}");
    }

    private async Task AddBudgetsAsync(TemplateReferences template)
    {
        if (await api.FindBudgetResourceAsync(cancellationToken) is { } budgets)
        {
            await AddMatchingObjectsAsync(budgets, budget => template.IsLimitedBy(budget, budgets.Version));
        }
    }

    private Task AddConfigMapAsync(string name) =>
        AddObjectsAsync(KubernetesResource.ConfigMaps, async () =>
            [
                await store.FindObjectAsync(KubernetesResource.ConfigMaps, set.Namespace, name, cancellationToken)
                    ?? throw new IOException($"'{name}' does not exist."),
            ]
        );

    private Task AddLogsAsync(LogSource source) =>
        source is { IsRunning: true, HasEndedRun: true }
            ? Task.WhenAll(AddLogAsync(source, isPrevious: false), AddLogAsync(source, isPrevious: true))
            : AddLogAsync(source, isPrevious: false);

    private async Task AddLogAsync(LogSource source, bool isPrevious)
    {
        string file = NameLog($"servers/{source.Pod.Name}", source.Container, isPrevious);
        if (!source.IsConsul)
        {
            string command = set.Scope.FormatCommand(
                $"Get-ConsulPetLog {set.Name} -Pet {source.Pod.Name} "
                    + $"-Container {source.Container}{isPrevious:-Previous}"
            );
            archive.Add(file, [$"This log is omitted, because it can contain secrets. To see it, run: {command}"]);
            return;
        }

        var request = new LogRequest(set.Namespace, source.Pod.Name, source.Container, isPrevious);
        var lines = new List<(DateTimeOffset, string)>();
        await TryAddAsync(file, () => LogStreams.CopyAsync(api, request, lines, cancellationToken));
        archive.Add(file, lines.Select(FormatLine));
    }

    private async Task AddServerStateAsync(ObservedPod pod)
    {
        string folder = $"servers/{pod.Name}";
        if (!pod.Running)
        {
            archive.AddMissing(folder, $"Consul does not run ({pod.Phase}).");
            return;
        }

        ConsulClient agent = cluster.Agent(set, pod);
        bool hasLeader = await agent.FindLeaderAddressAsync(cancellationToken) is not null;
        Task<JsonElement> health = hasLeader
            ? agent.ReadHealthReportAsync(cancellationToken)
            : Task.FromException<JsonElement>(new IOException("The server has no leader."));
        IEnumerable<(string Name, Task<JsonElement> Response)> parts = agent
            .ReadState(cancellationToken)
            .Append(("autopilot-health", health));
        await Task.WhenAll(parts.Select(part => AddResponseAsync(folder, part.Name, part.Response)));
    }

    private Task AddResponseAsync(string folder, string name, Task<JsonElement> response)
    {
        string file = $"{folder}/{name}.json";
        return TryAddAsync(file, async () =>
        {
            JsonElement content = await response;
            archive.Add(file, content);

            // An agent is always a member of its own pool.
            if (name == "members" && !content.Items().Any())
            {
                archive.AddMissing(file, "ACLs hide the members.");
            }
        });
    }

    private Task<IReadOnlyList<JsonElement>> ListAsync(KubernetesResource resource) =>
        store.ListObjectsAsync(resource, set.Namespace, null, null, cancellationToken);

    private Task AddMatchingObjectsAsync(KubernetesResource resource, Func<JsonElement, bool> belongsToSet) =>
        AddObjectsAsync(resource, async () => [.. (await ListAsync(resource)).Where(belongsToSet)]);

    private Task AddObjectsAsync(KubernetesResource resource, Func<Task<JsonElement[]>> read) =>
        TryAddAsync($"kubernetes/{resource.Plural}", async () =>
        {
            foreach (JsonElement item in await read())
            {
                archive.Add($"kubernetes/{resource.Plural}/{item.Name()}.yaml", item, FindConsulContainers(item));
            }
        });

    private HashSet<string> FindConsulContainers(JsonElement item) =>
        item.PodSpec().Items("containers").Any()
            ? InstalledPod.FromServer(item.Template(), store.Now).ConsulContainerNames
            : [];

    private async Task TryAddAsync(string part, Func<Task> read)
    {
        try
        {
            await read();
        }
        catch (Exception exception) when (LogStreams.IsFailure(exception))
        {
            archive.AddMissing(part, exception.Message);
        }
    }
}
