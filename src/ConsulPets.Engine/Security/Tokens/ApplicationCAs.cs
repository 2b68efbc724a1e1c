using System.Text.Json;
using ConsulPets.Engine.Mesh;
using ConsulPets.Mesh;
using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>The copies of the CA certificates that New-ConsulToken has put into the Secrets of applications.</summary>
internal sealed class ApplicationCAs(ClusterConnection cluster, ObservedWorkload workload)
{
    // Enough to hide the distance to the API server, and few enough not to be throttled.
    private const int ParallelRequests = 10;

    private List<ApplicationCA>? copies;

    /// <summary>Returns the copies. They are read once, because nothing else changes them during a rotation.</summary>
    /// <param name="certificates">What each copy must contain now.</param>
    public async Task<ApplicationCA[]> ReadAsync(
        PetSetObservation set,
        string certificates,
        CancellationToken cancellationToken
    )
    {
        if (copies is null && set.Consul is null && workload.Credentials.Token is not null)
        {
            // No server of a suspended set will respond.
            return [ApplicationCA.Unknown with { ReadProblem = set.Pods.Count > 0 ? "no server responds" : null }];
        }

        if (copies is null && set.Consul is { HasAcls: true })
        {
            Result<AclPolicy[]> policies;
            try
            {
                policies = await ListPoliciesAsync(set, cancellationToken);
            }
            catch (ConsulPetsException exception) when (exception is { IsTemporary: true, EndsCommand: false })
            {
                return [ApplicationCA.Unknown with { ReadProblem = exception.Message }];
            }

            copies = policies.IfRead() is { } list
                ? await FindAllAsync(set, list, certificates, cancellationToken)
                : [ApplicationCA.Unknown];
        }

        return
        [
            .. (copies ?? []).Select(copy => copy with { IsCurrent = copy.Secret.Has(CreateEntries(certificates)) }),
        ];
    }

    /// <summary>Writes the certificates into each copy that lacks them.</summary>
    /// <returns>False if another client has changed a Secret after it was read.</returns>
    public async Task<bool> TryWriteAsync(
        PetSetObservation set,
        string certificates,
        CancellationToken cancellationToken
    )
    {
        var secrets = new TokenSecrets(cluster, set);
        Dictionary<string, string?> entries = CreateEntries(certificates);
        copies = await ProcessAsync("writing", [.. copies!], WriteAsync, cancellationToken);
        if (copies.Any(IsOutdated))
        {
            return false;
        }

        // Kubernetes stores whole seconds, so a Pod that the user restarts at once would seem older than its Secret.
        await Task.Delay(TimeSpan.FromSeconds(1), cluster.Clock, cancellationToken);
        return true;

        bool IsOutdated(ApplicationCA copy) => copy.CanWrite && !copy.Secret.Has(entries);

        async Task<ApplicationCA?> WriteAsync(ApplicationCA copy)
        {
            if (!IsOutdated(copy))
            {
                return copy;
            }

            TokenSecret? secret = await secrets.ChangeAsync(copy.Secret, entries, dryRun: false, cancellationToken);
            return secret is null
                ? await FindAsync(set, copy.Secret, certificates, cancellationToken)
                : new ApplicationCA(secret, CanWrite: true, Pods: null);
        }
    }

    private static Dictionary<string, string?> CreateEntries(string certificates) =>
        new() { [TokenNames.CAEntry] = certificates };

    // A pending Pod has its files as soon as a node has accepted it, and its sidecars can already run.
    private static bool IsActive(JsonElement pod) =>
        !pod.IsDeleting()
        && pod.Find("status", "startTime") is not null
        && pod.Text("status", "phase") is not ("Succeeded" or "Failed");

    // A Pod that takes only the token from the Secret, such as a client agent, does not count.
    private static bool UsesCertificates(JsonElement pod, string secret)
    {
        IEnumerable<string> mountedSecrets =
            from volume in pod.Items("spec", "volumes")
            from source in volume.Items("projected", "sources").DefaultIfEmpty(volume)
            let entries = source.Items("secret", "items").Select(static item => item.Text("key"))
            where entries.DefaultIfEmpty(TokenNames.CAEntry).Contains(TokenNames.CAEntry)
            select source.TextOrNull("secret", "secretName") ?? source.Text("secret", "name");
        IEnumerable<string> secretsInVariables =
            from container in pod.Items("spec", "containers").Concat(pod.Items("spec", "initContainers"))
            from variable in container.Items("env")
            where variable.Text("valueFrom", "secretKeyRef", "key") == TokenNames.CAEntry
            select variable.Text("valueFrom", "secretKeyRef", "name");
        return mountedSecrets.Concat(secretsInVariables).Contains(secret);
    }

    // The user's token can lack the permission, but an account that reads the key of the CA can read the set's token.
    private async Task<Result<AclPolicy[]>> ListPoliciesAsync(
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        ConsulClient agent = cluster.Agent(set);
        Result<AclPolicy[]> policies = await TolerantRead.RunAsync<AclPolicy[]>(
            async () => await agent.ListPoliciesAsync(cancellationToken),
            IsLasting
        );
        if (policies.Failure is { IsDenied: true })
        {
            policies = await TolerantRead.RunAsync<AclPolicy[]>(ListWithOwnTokenAsync, IsLasting);
        }

        return policies;

        async Task<AclPolicy[]?> ListWithOwnTokenAsync()
        {
            string? token = await new PetSetCredentials(cluster.Api, workload).GetTokenAsync(cancellationToken);
            return await (token is null ? agent : agent.WithToken(token)).ListPoliciesAsync(cancellationToken);
        }

        static bool IsLasting(ConsulPetsException exception) => !exception.EndsCommand && !exception.IsTemporary;
    }

    private Task<List<ApplicationCA>> FindAllAsync(
        PetSetObservation set,
        AclPolicy[] policies,
        string certificates,
        CancellationToken cancellationToken
    )
    {
        TokenSecret[] secrets =
        [
            .. from policy in policies
            let name = TokenNames.FindName(policy)
            where name is not null
            from namespaceName in TokenNames.GetSecretNamespaces(policy)
            select new TokenSecret(namespaceName, name!),
        ];
        return ProcessAsync(
            "reading",
            secrets,
            secret => FindAsync(set, secret, certificates, cancellationToken),
            cancellationToken
        );
    }

    // The Pods are listed last, so that the list has each Pod that has started before its Secret was written.
    private async Task<List<ApplicationCA>> ProcessAsync<T>(
        string activity,
        T[] items,
        Func<T, Task<ApplicationCA?>> process,
        CancellationToken cancellationToken
    )
    {
        var results = new List<ApplicationCA?>();
        foreach (T[] batch in items.Chunk(ParallelRequests))
        {
            cluster.OnWaiting?.Invoke(
                FormattableString.Invariant(
                    $"{activity} the Secrets of applications ({results.Count} of {items.Length})"
                )
            );
            results.AddRange(await Task.WhenAll(batch.Select(process)));
        }

        var found = new List<ApplicationCA>();
        foreach (var group in results.OfType<ApplicationCA>().GroupBy(static copy => copy.Secret.Namespace))
        {
            IReadOnlyList<JsonElement>? pods = await cluster.TryAsync($"cannot list the Pods in {group.Key}", () =>
                cluster.Api.ListAsync(KubernetesResource.Pods, group.Key, null, null, cancellationToken)
            );
            foreach (ApplicationCA copy in group)
            {
                List<ApplicationPod>? users = pods is null
                    ? null
                    : await FindUsersAsync(copy.Secret, pods, cancellationToken);
                found.Add(copy with { Pods = users });
            }
        }

        return found;
    }

    private async Task<ApplicationCA?> FindAsync(
        PetSetObservation set,
        TokenSecret secret,
        string certificates,
        CancellationToken cancellationToken
    )
    {
        var secrets = new TokenSecrets(cluster, set);
        bool canWrite = true;
        try
        {
            // A set that has replaced another one has its CA, and the Secrets can still name the earlier set.
            secret = await secrets.ReadAsync(secret.Namespace, secret.Token, cancellationToken);
            string? copy = secret.Entries.GetValueOrDefault(TokenNames.CAEntry);
            bool hasSameCA = PemText.Split(copy ?? string.Empty).Intersect(PemText.Split(certificates)).Any();
            if (copy is null || !(secret.IsOwn || (secret.HasLabel && hasSameCA)))
            {
                return null;
            }

            await secrets.TryWriteAsync(secret, secret.Entries, dryRun: true, cancellationToken);
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand && !exception.IsTemporary)
        {
            cluster.OnVerbose?.Invoke($"{secret.Path}: {exception.Message}");
            canWrite = false;
        }

        return new ApplicationCA(secret, canWrite, Pods: null);
    }

    private async Task<List<ApplicationPod>> FindUsersAsync(
        TokenSecret secret,
        IReadOnlyList<JsonElement> pods,
        CancellationToken cancellationToken
    )
    {
        var users = new List<ApplicationPod>();
        IEnumerable<JsonElement> userPods = pods.Where(pod => IsActive(pod) && UsesCertificates(pod, secret.Name));
        foreach (IGrouping<MeshWorkload, JsonElement> owner in userPods.GroupBy(MeshPodReader.GetWorkload))
        {
            bool needsDeletion = await NeedsDeletionAsync(owner.Key, cancellationToken);
            users.AddRange(
                owner.Select(pod => new ApplicationPod(pod.Name(), pod.Created(), owner.Key)
                {
                    NeedsDeletion = needsDeletion,
                })
            );
        }

        return users;
    }

    // A rollout skips Pods with OnDelete or below a partition. A deletion also works if the strategy cannot be read.
    private async Task<bool> NeedsDeletionAsync(MeshWorkload owner, CancellationToken cancellationToken)
    {
        if (owner.Kind is not ("StatefulSet" or "DaemonSet"))
        {
            return false;
        }

        KubernetesResource resource =
            owner.Kind == "StatefulSet" ? KubernetesResource.StatefulSets : KubernetesResource.DaemonSets;
        JsonElement? json = await cluster.TryAsync($"cannot read the update strategy of {owner}", () =>
            cluster.Api.FindAsync(resource, owner.Namespace, owner.Name, cancellationToken)
        );
        JsonElement strategy = json?.Find("spec", "updateStrategy") ?? default;
        return strategy.Text("type") != "RollingUpdate" || strategy.Count("rollingUpdate", "partition") > 0;
    }
}
