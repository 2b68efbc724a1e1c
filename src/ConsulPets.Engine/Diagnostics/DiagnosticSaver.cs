using System.Text.Json;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Saves the state and the logs of a set. Each part is read on its own, and a part that fails is listed as missing.
/// </summary>
internal sealed class DiagnosticSaver(
    ClusterConnection cluster,
    ObservedWorkload set,
    CancellationToken cancellationToken
)
{
    private readonly DiagnosticArchive archive = new();
    private readonly KubernetesApi api = cluster.Api;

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

        archive.Hide(token ?? string.Empty);
        string version = typeof(DiagnosticSaver).Assembly.GetName().Version!.ToString(3);
        string headline = FormattableString.Invariant(
            $"{set.Kind} {set.FullName}, saved at {cluster.Clock.GetUtcNow():u} by ConsulPets {version}."
        );
        string[] missingParts = await UserFile.WriteAsync(
            path,
            overwrites,
            async temporaryPath =>
            {
                using FileStream file = UserFile.CreateSecret(temporaryPath);
                await CollectAsync();
                cluster.OnWaiting?.Invoke("removing secrets");
                return archive.Write(file, headline, cancellationToken);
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

    private async Task CollectAsync()
    {
        cluster.OnWaiting?.Invoke("reading objects, logs, and the state of each server");
        JsonElement workload = default;
        JsonElement[] pods = [];
        Task workloadTask = AddObjectsAsync(KubernetesResource.FromKind(set.Kind), async () =>
        {
            workload = await cluster.GetAsync(set, cancellationToken);
            return [workload];
        });
        Task podsTask = AddObjectsAsync(KubernetesResource.Pods, async () =>
        {
            pods = [.. await LogSource.ListPodsAsync(api, set, cancellationToken)];
            return pods;
        });
        await Task.WhenAll(workloadTask, podsTask);
        if (pods.Length < set.Replicas)
        {
            archive.AddMissing(
                "servers",
                FormattableString.Invariant($"Only {pods.Length} of {set.Replicas} Pods were found.")
            );
        }

        // During an update, Pods refer to other objects than the template.
        var template = new TemplateReferences(workload);
        TemplateReferences[] references =
        [
            template,
            .. pods.Select(static pod => new TemplateReferences(
                JsonSerializer.SerializeToElement(new { spec = new { template = pod } })
            )),
        ];
        IEnumerable<string> secrets = references
            .SelectMany(static item => item.Secrets)
            .Append(set.Credentials.Token?.Name)
            .OfType<string>();
        LogSource[] sources = [.. pods.SelectMany(LogSource.FromPod)];
        IEnumerable<string> configMaps = references.SelectMany(static item => item.ConfigMaps);
        IEnumerable<LogSource> startedContainers = sources.Where(static source => source.HasLog);
        IEnumerable<LogSource> restartedContainers = sources.Where(static source =>
            source.IsRunning && source.HasEndedRun
        );
        IEnumerable<LogSource> consulContainers = sources.Where(static source => source.IsConsul);
        await Task.WhenAll([
            TryAddAsync("checks.txt", AddChecksAsync),
            TryAddAsync("events.txt", () =>
                AddEventsAsync(item => BelongsToSet(item.Text("involvedObject", "name"), sources))
            ),
            AddMatchingObjectsAsync(KubernetesResource.Claims, claim =>
                BelongsToSet(claim.Text("metadata", "name"), sources)
            ),
            AddMatchingObjectsAsync(KubernetesResource.Services, template.IsServedBy),
            TryAddAsync("kubernetes/poddisruptionbudgets", () => AddBudgetsAsync(template)),
            .. configMaps.Distinct().Select(AddConfigMapAsync),
            .. secrets.Distinct().Select(HideSecretAsync),
            .. startedContainers.Select(source => AddLogAsync(source, isPrevious: false)),
            .. restartedContainers.Select(source => AddLogAsync(source, isPrevious: true)),
            .. consulContainers.Select(source =>
                TryAddAsync($"servers/{source.Name}", () => AddServerStateAsync(source.Pod))
            ),
        ]);
    }

    private bool BelongsToSet(string name, LogSource[] sources)
    {
        if (name == set.Name || sources.Any(source => source.Pod.Name == name || source.Pod.Claims.Contains(name)))
        {
            return true;
        }

        IEnumerable<string> prefixes = set.ClaimTemplates.Select(claim => $"{claim}-{set.Name}").Append(set.Name);
        return prefixes.Any(prefix => PodNaming.ParseOrdinal(name, prefix) is not null);
    }

    private async Task AddChecksAsync()
    {
        IReadOnlyList<ConsulPetSetCheck> checks = await new PetSetChecker(cluster).RunAsync(set, cancellationToken);
        IEnumerable<string> lines = checks
            .Select(static check => check.WithoutLogs())
            .Select(static check => check.Fix is null ? $"{check}" : $"{check}\n  Fix: {check.Fix}");
        archive.Add("checks.txt", lines);
    }

    private async Task AddEventsAsync(Func<JsonElement, bool> belongsToSet)
    {
        IReadOnlyList<JsonElement> events = await api.ListAsync(
            KubernetesResource.Events,
            set.Namespace,
            null,
            null,
            cancellationToken
        );
        archive.Add("events.txt", events.Where(belongsToSet).OrderBy(GetEventTime).Select(DescribeEvent));
    }

    private static DateTimeOffset? GetEventTime(JsonElement item) =>
        item.Time("lastTimestamp") ?? item.Time("eventTime") ?? item.Created();

    private static string DescribeEvent(JsonElement item)
    {
        string subject = $"{item.Text("type")} {item.Text("involvedObject", "name")} {item.Text("reason")}";
        long count = item.Number("count") ?? 1;
        return FormattableString.Invariant($"{GetEventTime(item):u} {subject} (x{count}): {item.Text("message")}");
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
                await api.FindAsync(KubernetesResource.ConfigMaps, set.Namespace, name, cancellationToken)
                    ?? throw new IOException($"'{name}' does not exist."),
            ]
        );

    // Secrets are read only to recognize their values in other places. The Secret of a ServiceAccount also contains the
    // name of the namespace.
    private async Task HideSecretAsync(string name)
    {
        try
        {
            JsonElement secret = await api.FindAsync(KubernetesResource.Secrets, set.Namespace, name, cancellationToken)
                ?? default;
            foreach (string entry in secret.Map("data").Keys.Where(static entry => entry != "namespace"))
            {
                archive.Hide(SecretData.FindEntry(secret, entry) ?? string.Empty);
            }
        }
        catch (ConsulPetsException exception)
        {
            cluster.OnDetail?.Invoke(
                $"Cannot read the Secret '{name}', so the file hides its values only where their names or "
                    + $"formats show that they are secret. {exception.Message}"
            );
        }
    }

    private async Task AddLogAsync(LogSource source, bool isPrevious)
    {
        string suffix = isPrevious ? ".previous" : string.Empty;
        string file = $"servers/{source.Pod.Name}/{source.Container}{suffix}.log";
        if (!source.IsConsul)
        {
            string command = set.Scope.FormatCommand(
                $"Get-ConsulPetLog {set.Name} -Pet {source.Pod.Name} "
                    + $"-Container {source.Container}{isPrevious:-Previous}"
            );
            archive.Add(file, [$"This log is omitted, because it can contain secrets. To see it, run: {command}"]);
            return;
        }

        var lines = new List<string>();
        await TryAddAsync(file, async () =>
        {
            (string, string?)[] options = isPrevious ? [("previous", "true")] : [];
            await foreach (
                (DateTimeOffset time, string text) in LogStreams.ReadAsync(
                    api,
                    set.Namespace,
                    source,
                    options,
                    cancellationToken
                )
            )
            {
                lines.Add(FormattableString.Invariant($"{time.UtcDateTime:o} {text}"));
            }
        });
        archive.Add(file, lines);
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

    private Task AddMatchingObjectsAsync(KubernetesResource resource, Func<JsonElement, bool> belongsToSet) =>
        AddObjectsAsync(resource, async () =>
            [.. (await api.ListAsync(resource, set.Namespace, null, null, cancellationToken)).Where(belongsToSet)]
        );

    private Task AddObjectsAsync(KubernetesResource resource, Func<Task<JsonElement[]>> read) =>
        TryAddAsync($"kubernetes/{resource.Plural}", async () =>
        {
            foreach (JsonElement item in await read())
            {
                archive.Add($"kubernetes/{resource.Plural}/{item.Name()}.yaml", item);
            }
        });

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
