using System.Text.Json;
using ConsulPets.Engine.Mesh;
using ConsulPets.Engine.Stale;
using ConsulPets.Mesh;
using ConsulPets.Services;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Services;

/// <summary>Reads the auth methods and the tokens of a service's Pods. It keeps no secret of a token.</summary>
internal sealed class LoginReader(ServiceReads reads, ServiceState service)
{
    private const int MaxPods = 3;

    private readonly MeshView mesh = service.CreateMeshView();

    public async Task<ServiceLogins> ReadAsync(ServiceLogs logs)
    {
        bool hasLogins = AuthMethods.GetUsedNames(mesh).Length > 0;
        Result<LoginMethods> methods =
            hasLogins || service.UnregisteredPods.Any()
                ? await reads.Store.TryAsync(ReadMethodsAsync)
                : ServiceLogins.None.Methods;

        // Older versions ignore the name, and would return all tokens.
        Result<LoginToken[]> tokens =
            hasLogins && reads.HasMinVersion(1, 17)
                ? await reads.ReadLargeAsync(static sizes => sizes.Service, ReadServiceTokensAsync)
                : ServiceLogins.None.Tokens;
        MeshPod[] podsWithoutToken = tokens.IfRead() is { } serviceTokens ? FindPodsWithoutToken(serviceTokens) : [];
        List<string?> accessors = [logs.FindDenial(service).Denial?.Accessor];
        if (podsWithoutToken.Length > 0)
        {
            tokens = await reads.Store.TryAsync(ReadPodTokensAsync);
            IEnumerable<LoginToken> podTokens = (tokens.IfRead() ?? []).Where(token =>
                podsWithoutToken.Any(pod => pod.CanHold(token))
            );
            accessors.AddRange(podTokens.Take(MaxPods).Select(static token => token.AccessorId));
        }

        string[] accessorIds = [.. accessors.OfType<string>().Distinct()];
        Result<TokenGrants>[] grants = await Task.WhenAll(accessorIds.Select(ReadGrantsAsync));
        return new ServiceLogins(methods, tokens, accessorIds.Zip(grants).ToDictionary());
    }

    private MeshPod[] FindPodsWithoutToken(LoginToken[] tokens) =>
        [.. mesh.Pods.Where(pod => mesh.LogsInHere(pod) && pod.Started is not null && !tokens.Any(pod.CanHold))];

    private Task<Result<TokenGrants>> ReadGrantsAsync(string accessorId) =>
        reads.Store.TryAsync(async cancellationToken =>
        {
            JsonElement token = await reads.Agent.FindTokenAsync(accessorId, cancellationToken);
            if (token.ValueKind == JsonValueKind.Undefined)
            {
                throw new ConsulPetsException(
                    ErrorId.ConsulPermissionDenied,
                    $"Cannot read the token with the accessor ID {accessorId}.",
                    "It was deleted, or your token needs acl:read.",
                    accessorId
                );
            }

            return ServiceJson.ParseGrants(token);
        });

    private async Task<LoginMethods> ReadMethodsAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> methods = await reads.Agent.ReadKubernetesAuthMethodsAsync(cancellationToken);
        JsonElement rules = await reads.Agent.LookUpAsync("acl/binding-rules", "acl:read", cancellationToken);
        var brokenNames = await AuthMethods.FindBrokenAsync(reads.Cluster, mesh, methods, cancellationToken);
        string[] names = [.. methods.Select(static method => method.Text("Name"))];
        return new LoginMethods(names, brokenNames, [.. rules.Items().Select(ServiceJson.ParseRule)]);
    }

    private async Task<LoginToken[]> ReadServiceTokensAsync(ConsulClient agent, CancellationToken cancellationToken)
    {
        string path = $"acl/tokens?servicename={Uri.EscapeDataString(service.Name)}";
        JsonElement list = await agent.LookUpAsync(path, "acl:read", cancellationToken);
        return
        [
            .. list.Items()
                .Select(token => CatalogEntries.ParseLoginToken(token.Deserialize<AclToken>()!, reads.Set.ObservedAt))
                .OfType<LoginToken>(),
        ];
    }

    // Only this list has the tokens with a role or another identity.
    private async Task<LoginToken[]> ReadPodTokensAsync(CancellationToken cancellationToken)
    {
        var reader = new LargeReader(reads.Cluster, reads.Set);
        var catalog = new CatalogEntries(reads.Cluster, reads.Set, reader, stale: true);
        HashSet<string> names = [.. mesh.Pods.SelectMany(static pod => pod.LoginNames)];
        var tokens = new List<LoginToken>();
        foreach (string method in AuthMethods.GetUsedNames(mesh))
        {
            IEnumerable<LoginToken> methodTokens = await catalog.ReadLoginTokensAsync(method, cancellationToken);
            tokens.AddRange(methodTokens.Where(token => names.Contains(token.Pod.FullName)));
        }

        return [.. tokens];
    }
}
