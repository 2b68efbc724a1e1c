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
        string[] missing = await UserFile.WriteAsync(
            path,
            overwrites,
            async temporary =>
            {
                using FileStream file = UserFile.CreateSecret(temporary);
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
            Missing = missing,
        };
    }

    private async Task CollectAsync()
    {
        cluster.OnWaiting?.Invoke("reading objects, logs, and the state of each server");
        JsonElement workload = default;
        JsonElement[] pods = [];
        await Task.WhenAll(
            ObjectsAsync(KubernetesResource.Of(set.Kind), async () =>
                [workload = await cluster.GetAsync(set, cancellationToken)]
            ),
            ObjectsAsync(KubernetesResource.Pods, async () =>
                pods = [.. await LogSource.PodsAsync(api, set, cancellationToken)]
            )
        );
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
        LogSource[] sources = [.. pods.SelectMany(LogSource.Of)];
        bool belongs(JsonElement item, string field) =>
            item.Text(field, "name") is var name
            && (
                name == set.Name
                || sources.Any(source => source.Pod.Name == name || source.Pod.Claims.Contains(name))
                || set.ClaimTemplates.Select(claim => $"{claim}-{set.Name}")
                    .Append(set.Name)
                    .Any(prefix => PetName.Ordinal(name, prefix) is not null)
            );
        await Task.WhenAll([
            TryAsync("checks.txt", ChecksAsync),
            TryAsync("events.txt", () => EventsAsync(item => belongs(item, "involvedObject"))),
            ListAsync(KubernetesResource.Claims, claim => belongs(claim, "metadata")),
            ListAsync(KubernetesResource.Services, template.IsServedBy),
            TryAsync("kubernetes/poddisruptionbudgets", () => BudgetsAsync(template)),
            .. references.SelectMany(static item => item.ConfigMaps).Distinct().Select(ConfigMapAsync),
            .. secrets.Distinct().Select(HideAsync),
            .. sources.Where(static source => source.HasLog).Select(source => LogAsync(source, isPrevious: false)),
            .. sources
                .Where(static source => source is { IsRunning: true, HasEndedRun: true })
                .Select(source => LogAsync(source, isPrevious: true)),
            .. sources
                .Where(static source => source.IsConsul)
                .Select(source => TryAsync($"servers/{source.Name}", () => ServerAsync(source.Pod))),
        ]);
    }

    private async Task ChecksAsync() =>
        archive.Add(
            "checks.txt",
            (await new PetSetChecker(cluster).RunAsync(set, cancellationToken)).Select(static check =>
                check.Fix is null ? $"{check}" : $"{check}\n  Fix: {check.Fix}"
            )
        );

    private async Task EventsAsync(Func<JsonElement, bool> belongs) =>
        archive.Add(
            "events.txt",
            from item in (
                await api.ListAsync(KubernetesResource.Events, set.Namespace, null, null, cancellationToken)
            ).Where(belongs)
            let time = item.Time("lastTimestamp") ?? item.Time("eventTime") ?? item.Created()
            let subject = $"{item.Text("type")} {item.Text("involvedObject", "name")} {item.Text("reason")}"
            orderby time
            select FormattableString.Invariant(
                $"{time:u} {subject} (x{item.Number("count") ?? 1}): {item.Text("message")}"
            )
        );

    private async Task BudgetsAsync(TemplateReferences template)
    {
        if (await api.DisruptionBudgetsAsync(cancellationToken) is { } budgets)
        {
            await ListAsync(budgets, budget => template.IsLimitedBy(budget, budgets.Version));
        }
    }

    private Task ConfigMapAsync(string name) =>
        ObjectsAsync(KubernetesResource.ConfigMaps, async () =>
            [
                await api.FindAsync(KubernetesResource.ConfigMaps, set.Namespace, name, cancellationToken)
                    ?? throw new IOException($"'{name}' does not exist."),
            ]
        );

    // Secrets are read only to recognize their values in other places. The Secret of a ServiceAccount also contains the
    // name of the namespace.
    private async Task HideAsync(string name)
    {
        try
        {
            JsonElement secret = await api.FindAsync(KubernetesResource.Secrets, set.Namespace, name, cancellationToken)
                ?? default;
            foreach (string entry in secret.Map("data").Keys.Where(static entry => entry != "namespace"))
            {
                archive.Hide(SecretData.Entry(secret, entry) ?? string.Empty);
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

    private async Task LogAsync(LogSource source, bool isPrevious)
    {
        string file = $"servers/{source.Pod.Name}/{source.Container}{(isPrevious ? ".previous" : null)}.log";
        var lines = new List<string>();
        await TryAsync(file, async () =>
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

    private async Task ServerAsync(ObservedPod pod)
    {
        string folder = $"servers/{pod.Name}";
        if (!pod.Running)
        {
            archive.AddMissing(folder, $"Consul does not run ({pod.Phase}).");
            return;
        }

        ConsulClient agent = cluster.Agent(set, pod);
        bool hasLeader = await agent.LeaderAddressAsync(cancellationToken) is not null;
        Task<JsonElement> health = hasLeader
            ? agent.HealthReportAsync(cancellationToken)
            : Task.FromException<JsonElement>(new IOException("The server has no leader."));
        await Task.WhenAll(
            from part in agent.ReadState(cancellationToken).Append((Name: "autopilot-health", Response: health))
            let file = $"{folder}/{part.Name}.json"
            select TryAsync(file, async () =>
            {
                JsonElement content = await part.Response;
                archive.Add(file, content);

                // An agent is always a member of its own pool.
                if (part.Name == "members" && !content.Items().Any())
                {
                    archive.AddMissing(file, "ACLs hide the members.");
                }
            })
        );
    }

    private Task ListAsync(KubernetesResource resource, Func<JsonElement, bool> belongs) =>
        ObjectsAsync(resource, async () =>
            [.. (await api.ListAsync(resource, set.Namespace, null, null, cancellationToken)).Where(belongs)]
        );

    private Task ObjectsAsync(KubernetesResource resource, Func<Task<JsonElement[]>> read) =>
        TryAsync($"kubernetes/{resource.Plural}", async () =>
            Array.ForEach(await read(), item => archive.Add($"kubernetes/{resource.Plural}/{item.Name()}.yaml", item))
        );

    private async Task TryAsync(string part, Func<Task> read)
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
