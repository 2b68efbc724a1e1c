using System.Text.Json;
using ConsulPets.Security;
using static ConsulPets.Engine.Security.ManagementTokenStore;

namespace ConsulPets.Engine.Security;

/// <summary>
/// Replaces the management token. A server keeps the setting <c>initial_management</c> until it restarts, and creates
/// that token if it becomes the leader and the token is missing. So the previous token first loses its permissions,
/// and is deleted only after the restarts. Each step can be repeated.
/// </summary>
internal sealed class ManagementTokenRotator(ClusterConnection cluster, ObservedWorkload workload, TimeSpan timeout)
{
    private static readonly TimeSpan MaxRestartTime = TimeSpan.FromMinutes(1);

    private readonly ManagementTokenStore store = new(cluster.Api, workload);

    private CredentialReference Reference => workload.Credentials.Token!;

    private ServerSecret TokenSecret => new(cluster.Api, workload.Namespace, Reference.Name);

    /// <summary>Restarts all servers in their Pods.</summary>
    public required Func<Task> RestartServers { get; init; }

    /// <summary>Makes the servers elect a leader.</summary>
    public required Func<PetSetObservation, Task> ElectLeader { get; init; }

    /// <summary>Checks everything that the rotation needs, and writes nothing.</summary>
    /// <exception cref="ConsulPetsException">SecretIsManaged, TokenIsShared, and others.</exception>
    public async Task<ManagementTokenPlan> PlanAsync(CancellationToken cancellationToken)
    {
        StoredToken? stored = await store.FindAsync(cancellationToken);
        if (stored is { Previous: [_, ..], Next: null })
        {
            cluster.Route?.ReplaceToken(stored.Current);
            await WaitForRestartedServerAsync(cancellationToken);
        }

        PetSetObservation set = await ObserveAsync(cancellationToken);
        var serverTokens = new ServerTokens(cluster, set);
        TemplateSources settings = await serverTokens.ReadSettingsAsync(cancellationToken);
        if (stored is null)
        {
            throw CreateMissingSecretError(settings.Workload);
        }

        await TokenSecret.CheckManagerAsync(cancellationToken);
        bool isResumed = stored.Previous.Length > 0;
        if (!isResumed)
        {
            await CheckNotSharedAsync(set, cancellationToken);
        }

        string? initialToken = await FindInitialTokenAsync(cancellationToken);
        string[] previous = GetPreviousTokens(stored, initialToken);
        SourceEntry[] copies = FindCopies(settings, previous);
        RequireOnlySecrets(settings, copies, previous);
        string[] secrets = [.. copies.Select(static copy => copy.Name).Distinct()];
        foreach (string name in secrets)
        {
            await new ServerSecret(cluster.Api, workload.Namespace, name).CheckManagerAsync(cancellationToken);
        }

        // The rotation must not stop halfway for lack of a permission.
        await serverTokens.ReadPersistedAsync(cancellationToken);
        await cluster.Agent(set).ReadSecretAsync(AclToken.AnonymousAccessor, cancellationToken);
        return new ManagementTokenPlan(set, secrets)
        {
            IsResumed = isResumed,
            KeepsStoredToken = isResumed && stored.Next is null,
            Restarts = initialToken is not null && !stored.AreRestarted,
            RevokesSeveral = previous.Length > 1,
        };
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        StoredToken stored = await ReadStoredAsync(cancellationToken);
        string? initialToken = await FindInitialTokenAsync(cancellationToken);
        if (stored.Previous.Length == 0)
        {
            string previous = string.Join(' ', GetPreviousTokens(stored, initialToken));
            stored = await ChangeAsync("Save", new() { [NextEntry] = $"{Guid.NewGuid()}", [PreviousEntry] = previous });
        }

        PetSetObservation set = await ObserveAsync(cancellationToken);
        if (stored.Next is { } nextToken)
        {
            await CreateAsync(set, nextToken, cancellationToken);
            stored = await ChangeAsync("Store", new() { [Reference.Key] = nextToken, [NextEntry] = null });
            cluster.Route?.ReplaceToken(nextToken);
        }

        await new RevokedTokenStore(cluster, workload).AddReplacedAsync(cluster.Agent(set), stored, cancellationToken);
        await ReplaceOnServersAsync(set, stored, cancellationToken);
        await ForEachPreviousAsync(set, "Disable", (agent, token) => agent.DisableTokenAsync(token, cancellationToken));
        if (initialToken is not null && !stored.AreRestarted)
        {
            await RestartServers();
            stored = await ChangeAsync("Restarted", new() { [RestartedEntry] = "true" });
            set = await ObserveAsync(cancellationToken);
        }

        await ForEachPreviousAsync(set, "Revoke", (agent, token) =>
            agent.DeleteTokenAsync(token.AccessorID, cancellationToken)
        );
        await ElectLeader(set);

        set = await ObserveAsync(cancellationToken);
        await cluster.Agent(set).WaitForLeaderSetupAsync(cancellationToken);
        if (
            await ForEachPreviousAsync(set, "Disable", (agent, token) =>
                agent.DisableTokenAsync(token, cancellationToken)
            )
        )
        {
            await ChangeAsync("Revived", new() { [RestartedEntry] = null });
            throw CreateRevivedError(set);
        }

        await ChangeAsync("Finish", new() { [PreviousEntry] = null, [RestartedEntry] = null });

        async Task<StoredToken> ChangeAsync(string step, Dictionary<string, string?> entries)
        {
            await TokenSecret.ChangeAsync(stored.Version, entries, cancellationToken);
            cluster.OnWritten?.Invoke($"{step} {TokenSecret.Path}");
            return await ReadStoredAsync(cancellationToken);
        }

        // Returns whether Consul knows any of the previous tokens.
        async Task<bool> ForEachPreviousAsync(
            PetSetObservation servers,
            string step,
            Func<ConsulClient, AclToken, Task> write
        )
        {
            ConsulClient leader = cluster.Agent(workload, ReadOrder.PreferLeader(servers));
            bool isAnyKnown = false;
            foreach (string secret in stored.Previous)
            {
                if (await leader.FindTokenBySecretAsync(secret, cancellationToken) is { } token)
                {
                    isAnyKnown = true;
                    await write(leader, token);
                    cluster.OnWritten?.Invoke($"{step} {token.AccessorID}");
                }
            }

            return isAnyKnown;
        }
    }

    // Someone who has replaced the token in its Secret by hand can have left the earlier one in the settings.
    private static string[] GetPreviousTokens(StoredToken stored, string? initialToken) =>
        stored.Previous.Length > 0
            ? stored.Previous
            : [.. new[] { stored.Current, initialToken }.OfType<string>().Distinct()];

    private static bool ContainsAny(string text, string[] tokens) =>
        tokens.Any(token => text.Contains(token, StringComparison.Ordinal));

    private SourceEntry[] FindCopies(TemplateSources settings, string[] tokens) =>
        [
            .. settings
                .ListAllEntries()
                .Where(entry => (entry.Kind, entry.Name) != (Reference.Kind, Reference.Name) || !IsOwnEntry(entry.Key))
                .Where(entry => ContainsAny(entry.Text, tokens)),
        ];

    private bool IsOwnEntry(string key) => key == Reference.Key || key is NextEntry or PreviousEntry;

    private void RequireOnlySecrets(TemplateSources settings, SourceEntry[] copies, string[] tokens)
    {
        SourceEntry? plainCopy = Array.Find(copies, static copy => copy.Kind != KubernetesResource.Secrets.Kind);
        if (plainCopy is null && !ContainsAny(settings.Workload.PodSpec().GetRawText(), tokens))
        {
            return;
        }

        string place = plainCopy is null ? "the Pod template" : $"the {plainCopy.Kind} '{plainCopy.Name}'";
        throw new ConsulPetsException(
            ErrorId.SecretIsManaged,
            $"The management token is also in {place}, where the command stores no secret.",
            "Move that setting into a Secret, or remove it. Roll the change out, and run the command again.",
            workload.FullName
        );
    }

    private async Task CheckNotSharedAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        (string? datacenter, string? primary) = await cluster.Agent(set).ReadDatacentersAsync(cancellationToken);
        SourceEntry[] secrets = await new ServerTokens(cluster, set).ReadTokenSecretsAsync(cancellationToken);
        bool hasReplicationToken = secrets.Any(static secret =>
            secret.Name.EndsWith("-acl-replication-acl-token", StringComparison.Ordinal)
        );
        bool isPrimary = primary is null || primary == datacenter;
        TokenRules.CheckSharedToken(set, isPrimary, hasReplicationToken)?.Throw(workload.FullName);
    }

    private async Task CreateAsync(PetSetObservation set, string secret, CancellationToken cancellationToken)
    {
        ConsulClient leader = cluster.Agent(workload, ReadOrder.PreferLeader(set));
        if (await leader.FindTokenBySecretAsync(secret, cancellationToken) is null)
        {
            await leader.CreateManagementTokenAsync(workload.FullName, secret, cancellationToken);
            cluster.OnWritten?.Invoke($"Create {workload.Name}");
        }

        await new ServerTokens(cluster, set).WaitUntilKnownAsync(secret, cancellationToken);
    }

    // The servers' agents use the token too. They need the new one before the previous one loses its permissions.
    private async Task ReplaceOnServersAsync(
        PetSetObservation set,
        StoredToken stored,
        CancellationToken cancellationToken
    )
    {
        var serverTokens = new ServerTokens(cluster, set);
        TemplateSources settings = await serverTokens.ReadSettingsAsync(cancellationToken);
        foreach (
            IGrouping<string, SourceEntry> copies in FindCopies(settings, stored.Previous)
                .GroupBy(static copy => copy.Name)
        )
        {
            var secret = new ServerSecret(cluster.Api, workload.Namespace, copies.Key);
            JsonElement json = settings
                .Files.First(file => (file.Kind, file.Item.Name()) == (Reference.Kind, copies.Key))
                .Item;
            Dictionary<string, string?> entries = copies.ToDictionary(
                static copy => copy.Key,
                string? (copy) => Replace(copy.Text)
            );
            await secret.ChangeAsync(json.ResourceVersion(), entries, cancellationToken);
            cluster.OnWritten?.Invoke($"Settings {secret.Path}");
        }

        ObservedPod[] servers = serverTokens.GetRunningServers();
        string[] folders = GetMountedSecretFolders(settings);
        bool hasFiles = settings
            .ListMountedEntries()
            .Any(entry => ContainsAny(entry.Text, [.. stored.Previous, stored.Current]));
        if (hasFiles && !stored.AreRestarted)
        {
            await new ServerReloader(cluster).RefreshAsync(set, isWritten: true, cancellationToken);
            await serverTokens.WaitForEachAsync(
                servers,
                HasNewFilesAsync,
                "still has its previous files",
                timeout,
                cancellationToken
            );
            await Task.WhenAll(servers.Select(pod => cluster.Agent(workload, pod).ReloadAsync(cancellationToken)));
            cluster.OnWritten?.Invoke($"Reload {workload.Name}");
        }

        PersistedToken[] persistedTokens = await serverTokens.ReadPersistedAsync(cancellationToken);
        foreach (PersistedToken token in persistedTokens.Where(token => stored.Previous.Contains(token.Secret)))
        {
            await cluster
                .Agent(workload, token.Server)
                .SetAgentTokenAsync(token.Setting, stored.Current, cancellationToken);
            cluster.OnWritten?.Invoke($"AgentToken {token.Server.Name}");
        }

        string Replace(string text) =>
            stored.Previous.Aggregate(text, (result, token) =>
                result.Replace(token, stored.Current, StringComparison.Ordinal)
            );

        // The token must not be an argument, which the API server would log.
        async Task<bool> HasNewFilesAsync(ObservedPod pod)
        {
            const string Script = """for folder; do cat "$folder"/*.json "$folder"/*.hcl 2>/dev/null; done; true""";
            string files = await cluster
                .CreatePodCommand(workload, pod)
                .ReadAsync(["sh", "-c", Script, "sh", .. folders], cancellationToken);
            return !ContainsAny(files, stored.Previous);
        }
    }

    private static string[] GetMountedSecretFolders(TemplateSources settings) =>
        [
            .. from volume in settings.Workload.PodSpec().Items("volumes")
            where volume.Find("secret") is not null || volume.Find("projected") is not null
            from mount in settings.Server.Items("volumeMounts")
            where mount.Text("name") == volume.Text("name")
            select mount.Text("mountPath"),
        ];

    // An interrupted run can have stopped the only server, which starts again by itself. If the wait ends without a
    // leader, the next observation says why.
    private async Task WaitForRestartedServerAsync(CancellationToken cancellationToken)
    {
        if (workload.Replicas != 1)
        {
            return;
        }

        var waiter = new ClusterWaiter(cluster.Clock, MaxRestartTime)
        {
            OnWaiting = cluster.OnWaiting,
            PollInterval = static () => TimeSpan.FromSeconds(1),
        };
        await waiter.TryWaitAsync(FindWaitReasonAsync, cancellationToken);

        async Task<string?> FindWaitReasonAsync()
        {
            var options = new ConsulReadOptions(ToleratesRefusal: true);
            PetSetObservation set = await cluster.Observer.ObserveAsync(workload, options, cancellationToken);
            bool isStarted = WaitRules.Evaluate(WaitCondition.Stable, set).IsMet && !TokenRules.IsInLegacyMode(set);
            return isStarted ? null : "the only server is starting";
        }
    }

    private async Task<PetSetObservation> ObserveAsync(CancellationToken cancellationToken)
    {
        (PetSetObservation set, PlanRefusal? refusal) = await cluster.Observer.CheckWithRetryAsync(
            workload,
            new ConsulReadOptions(Wan: true),
            TokenRules.CheckAcls,
            WaitRules.IsTransientRefusal,
            cancellationToken
        );
        refusal?.Throw(workload.FullName);
        return set;
    }

    private Task<string?> FindInitialTokenAsync(CancellationToken cancellationToken) =>
        new PetSetCredentials(cluster.Api, workload).FindInitialTokenAsync(cancellationToken);

    private async Task<StoredToken> ReadStoredAsync(CancellationToken cancellationToken) =>
        await store.FindAsync(cancellationToken) ?? throw CreateMissingSecretError(default);

    private ConsulPetsException CreateMissingSecretError(JsonElement json)
    {
        bool usesVault = json.Template().Annotations().GetValueOrDefault("vault.hashicorp.com/agent-inject") == "true";
        return usesVault
            ? new ConsulPetsException(
                ErrorId.SecretIsManaged,
                $"Vault has the management token of '{workload.Name}'.",
                "Create a token with the policy global-management, and store it in Vault. Restart the servers with "
                    + "Restart-ConsulPetSet. Only then, revoke the previous token with Remove-ConsulToken.",
                workload.FullName
            )
            : new ConsulPetsException(
                ErrorId.TokenSecretNotFound,
                $"'{workload.Name}' has no Secret with its management token.",
                "Store the current token first, as step 4 of docs/runbooks/acl-token.md in the module folder shows.",
                workload.FullName
            );
    }

    private ConsulPetsException CreateRevivedError(PetSetObservation set) =>
        new(
            ErrorId.TokenRevived,
            $"The new leader {set.Consul?.Leader?.Name} has created the previous token again from its setting "
                + "'acl.tokens.initial_management'. The command has taken all permissions from that token.",
            "Do not delete the token. Remove it from the settings of the servers, and restart them. "
                + Advice.Run("To finish afterward", $"Update-ConsulManagementToken {workload.Name}"),
            workload.FullName
        );
}
