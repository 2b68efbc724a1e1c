using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>The Secrets through which applications get their tokens.</summary>
internal sealed class TokenSecrets(ClusterConnection cluster, PetSetObservation set)
{
    private readonly ObservedWorkload workload = set.Workload;

    public async Task<TokenSecret> ReadAsync(string namespaceName, string token, CancellationToken cancellationToken)
    {
        var secret = new TokenSecret(namespaceName, token);
        JsonElement? json = await new ServerSecret(cluster.Api, namespaceName, secret.Name).FindAsync(
            cancellationToken
        );
        return json is null ? secret : Parse(secret, json.Value);
    }

    private TokenSecret Parse(TokenSecret secret, JsonElement json)
    {
        bool hasLabel = json.Labels().GetValueOrDefault(TokenNames.SecretLabel) == secret.Token;
        bool isOfSet = json.Annotations().GetValueOrDefault(TokenNames.SetAnnotation) == workload.FullName;
        return secret with
        {
            Uid = json.Uid(),
            Version = json.ResourceVersion(),
            Written = json.LastWriteTime("data"),
            HasLabel = hasLabel,
            IsOwn = hasLabel && isOfSet,
            Entries = json.Map("data").Keys.ToDictionary(static key => key, key => SecretData.FindEntry(json, key)),
        };
    }

    /// <summary>
    /// Also accepts a Secret that was written for another set with the same data, as after a move. The comparison
    /// sends no token to a Consul that it does not belong to.
    /// </summary>
    /// <param name="tokenSecret">The secret of the token. Null if there is no token.</param>
    public async Task<TokenSecret[]> ReadAllAsync(
        IEnumerable<string> namespaces,
        string token,
        string? tokenSecret,
        CancellationToken cancellationToken
    )
    {
        TokenSecret[] secrets = await Task.WhenAll(
            namespaces.Select(name => ReadAsync(name, token, cancellationToken))
        );
        return [.. secrets.Select(secret => secret with { IsOwn = secret.IsOwn || HasToken(secret) })];

        bool HasToken(TokenSecret secret) =>
            secret.HasLabel
            && tokenSecret is not null
            && secret.Entries.GetValueOrDefault(TokenNames.TokenEntry) == tokenSecret;
    }

    /// <summary>Returns the entries besides the token: where the servers are, and which CAs to trust.</summary>
    public async Task<Dictionary<string, string?>> ReadConnectionAsync(CancellationToken cancellationToken)
    {
        string clientService = ServiceSelectors.GetClientServiceName(workload.Name);
        JsonElement? service = await cluster.Api.FindAsync(
            KubernetesResource.Services,
            workload.Namespace,
            clientService,
            cancellationToken
        );
        string host = service is null ? workload.ServiceName ?? workload.Name : clientService;
        ObservedPod pod = ReadOrder.GetRespondingPod(set);
        string? certificates = pod.TlsPort is null
            ? null
            : await new PetSetCredentials(cluster.Api, workload).GetCACertificateAsync(cancellationToken);
        (string scheme, int port) = pod.TlsPort is { } tlsPort ? new(Uri.UriSchemeHttps, tlsPort) : pod.ConsulPort;
        return new()
        {
            [TokenNames.AddressEntry] = FormattableString.Invariant(
                $"{scheme}://{host}.{workload.Namespace}.svc:{port}"
            ),
            [TokenNames.CAEntry] = certificates is null ? null : string.Concat(PemText.Split(certificates)),
        };
    }

    /// <param name="entries">The new entries. Null removes an entry, and other entries stay.</param>
    /// <param name="dryRun">Whether to only find out if Kubernetes would accept the write.</param>
    /// <returns>False if another client has changed the Secret after it was read.</returns>
    public async Task<bool> TryWriteAsync(
        TokenSecret secret,
        IReadOnlyDictionary<string, string?> entries,
        bool dryRun,
        CancellationToken cancellationToken
    )
    {
        if (secret.Uid is not null)
        {
            return await ChangeAsync(secret, entries, dryRun, cancellationToken) is not null;
        }

        KubernetesResource resource = KubernetesResource.Secrets;
        JsonObject json = CreateManifest(secret);
        json["type"] = "Opaque";
        json["data"] = SecretData.Encode(entries.Where(static entry => entry.Value is not null));
        return dryRun
            ? await cluster.Api.DryRunCreateAsync(resource, json, cancellationToken) is not null
            : await cluster.Api.TryCreateAsync(resource, json, cancellationToken);
    }

    /// <summary>Like <see cref="TryWriteAsync"/>, for a Secret that exists.</summary>
    /// <returns>The changed Secret. Null if another client has changed it after it was read.</returns>
    public async Task<TokenSecret?> ChangeAsync(
        TokenSecret secret,
        IReadOnlyDictionary<string, string?> entries,
        bool dryRun,
        CancellationToken cancellationToken
    )
    {
        JsonObject patch = CreateManifest(secret);
        patch["metadata"]!["resourceVersion"] = secret.Version;
        patch["data"] = SecretData.Encode(entries);
        JsonElement? json = await cluster.Api.MergeAsync(
            KubernetesResource.Secrets,
            secret.Namespace,
            secret.Name,
            patch,
            dryRun,
            cancellationToken
        );
        return json is null ? null : Parse(secret, json.Value);
    }

    private JsonObject CreateManifest(TokenSecret secret) =>
        new()
        {
            ["apiVersion"] = "v1",
            ["kind"] = KubernetesResource.Secrets.Kind,
            ["metadata"] = new JsonObject
            {
                ["name"] = secret.Name,
                ["namespace"] = secret.Namespace,
                ["labels"] = new JsonObject { [TokenNames.SecretLabel] = secret.Token },
                ["annotations"] = new JsonObject { [TokenNames.SetAnnotation] = workload.FullName },
            },
        };
}
