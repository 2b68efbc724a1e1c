using System.Text.Json;
using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>The copies of the CA certificates that New-ConsulToken has put into the Secrets of applications.</summary>
internal sealed class ApplicationCAs(ClusterConnection cluster, ObservedWorkload workload)
{
    private readonly Dictionary<string, (TokenSecret Secret, ApplicationCA State)> copies = [];
    private bool wasRead;

    /// <summary>Returns the copies. They are read once, because nothing else changes them during a rotation.</summary>
    /// <param name="certificates">What each copy must contain now.</param>
    public async Task<ApplicationCA[]> ReadAsync(
        PetSetObservation set,
        string certificates,
        CancellationToken cancellationToken
    )
    {
        if (!wasRead && set.Consul is { HasAcls: true })
        {
            foreach (AclPolicy policy in await ListPoliciesAsync(set, cancellationToken))
            {
                foreach (string namespaceName in TokenNames.GetSecretNamespaces(policy))
                {
                    await AddAsync(
                        set,
                        new TokenSecret(namespaceName, TokenNames.FindName(policy)!),
                        cancellationToken
                    );
                }
            }

            wasRead = true;
        }

        return
        [
            .. copies.Values.Select(copy =>
                copy.State with
                {
                    IsCurrent = copy.Secret.Has(CreateEntries(certificates)),
                }
            ),
        ];
    }

    /// <returns>False if another client has changed the Secret after it was read.</returns>
    public async Task<bool> TryWriteAsync(
        PetSetObservation set,
        string path,
        string certificates,
        CancellationToken cancellationToken
    )
    {
        var secrets = new TokenSecrets(cluster, set);
        (TokenSecret secret, ApplicationCA state) = copies[path];
        bool isWritten = await secrets.TryWriteAsync(
            secret,
            CreateEntries(certificates),
            dryRun: false,
            cancellationToken
        );
        secret = await secrets.ReadAsync(secret.Namespace, secret.Token, cancellationToken);
        copies.Remove(path);
        if (secret.IsOwn)
        {
            copies[path] = (secret, state);
        }

        return isWritten;
    }

    private static Dictionary<string, string?> CreateEntries(string certificates) =>
        new() { [TokenNames.CAEntry] = certificates };

    // A Pod that takes only the token from the Secret, such as a client agent, does not count.
    private static bool UsesCertificates(JsonElement pod, string secret)
    {
        IEnumerable<string> mountedSecrets =
            from volume in pod.Items("spec", "volumes")
            from source in volume.Items("projected", "sources").DefaultIfEmpty(volume)
            select source.TextOrNull("secret", "secretName") ?? source.Text("secret", "name");
        IEnumerable<string> secretsInVariables =
            from container in pod.Items("spec", "containers").Concat(pod.Items("spec", "initContainers"))
            from variable in container.Items("env")
            where variable.Text("valueFrom", "secretKeyRef", "key") == TokenNames.CAEntry
            select variable.Text("valueFrom", "secretKeyRef", "name");
        return mountedSecrets.Concat(secretsInVariables).Contains(secret);
    }

    // The user's own token can lack the permission, but whoever can read the key of the CA can read the set's token.
    private async Task<AclPolicy[]> ListPoliciesAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        ConsulClient agent = cluster.Agent(set);
        Result<AclPolicy[]> policies = await TolerantRead.RunAsync<AclPolicy[]>(async () =>
            await agent.ListPoliciesAsync(cancellationToken)
        );
        if (policies.Failure is { IsDenied: true })
        {
            policies = await TolerantRead.RunAsync<AclPolicy[]>(async () =>
            {
                string? token = await new PetSetCredentials(cluster.Api, workload).GetTokenAsync(cancellationToken);
                return await (token is null ? agent : agent.WithToken(token)).ListPoliciesAsync(cancellationToken);
            });
        }

        if (policies.TryGet(out AclPolicy[]? list, out ObservedFailure? failure))
        {
            return [.. list.Where(static policy => TokenNames.FindName(policy) is not null)];
        }

        // Without a leader, as after the CA has expired, the rotation is what brings Consul back.
        if (!failure.IsDenied && set.Consul!.HasLeader)
        {
            throw new ConsulPetsException(failure.ErrorId, failure.Message, failure.Advice, workload.FullName);
        }

        string name = "the Secrets of New-ConsulToken, if any";
        copies[name] = (
            new TokenSecret(string.Empty, string.Empty),
            new ApplicationCA(name, CanWrite: false, IsUsed: true)
        );
        return [];
    }

    private async Task AddAsync(PetSetObservation set, TokenSecret secret, CancellationToken cancellationToken)
    {
        var secrets = new TokenSecrets(cluster, set);
        bool canWrite = true;
        try
        {
            secret = await secrets.ReadAsync(secret.Namespace, secret.Token, cancellationToken);
            if (!secret.IsOwn || !secret.Entries.ContainsKey(TokenNames.CAEntry))
            {
                return;
            }

            await secrets.TryWriteAsync(secret, secret.Entries, dryRun: true, cancellationToken);
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand && !exception.IsTemporary)
        {
            cluster.OnVerbose?.Invoke($"{secret.Path}: {exception.Message}");
            canWrite = false;
        }

        IReadOnlyList<JsonElement>? pods = await cluster.TryAsync($"cannot find the Pods that use {secret.Path}", () =>
            cluster.Api.ListAsync(KubernetesResource.Pods, secret.Namespace, null, null, cancellationToken)
        );
        bool isUsed = pods is null || pods.Any(pod => UsesCertificates(pod, secret.Name));
        copies[secret.Path] = (secret, new ApplicationCA(secret.Path, canWrite, isUsed));
    }
}
