using System.Text.Json;
using ConsulPets.Engine.Leftovers;
using ConsulPets.Engine.Mesh;
using ConsulPets.Leftovers;
using ConsulPets.Mesh;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>
/// Reads the tokens of a service's Pods, and the logs that show why they have none. It keeps no secret of a token.
/// </summary>
internal sealed class LoginReader(ServiceReads reads)
{
    private const int MaxPods = 3;

    public async Task<ServiceView> AddAsync(ServiceView view)
    {
        view = await AddLogsAsync(view);
        if (view.Settings is { HasAcls: false })
        {
            return view;
        }

        MeshView mesh = ServiceLoginCheck.CreateMeshView(view);
        string[] authMethods = AuthMethods.GetUsedNames(mesh);
        if (authMethods.Length > 0 || view.UnregisteredPods.Any())
        {
            ServiceLogins? logins = await reads.TryReadAsync(ServiceCheckName.Login, cancellationToken =>
                AddMethodsAsync(view.Logins, mesh, cancellationToken)
            );
            view = view with { Logins = logins ?? view.Logins };
        }

        List<string?> accessors = [ServiceLoginCheck.FindDenial(view).Denial?.Accessor];
        if (authMethods.Length > 0)
        {
            // Older versions ignore the name, and would return all tokens.
            LoginToken[]? tokens = view.HasMinVersion(1, 17) ? await ReadServiceTokensAsync(view) : [];
            MeshPod[] podsWithoutToken = tokens is null ? [] : FindPodsWithoutToken(mesh, tokens);
            if (podsWithoutToken.Length > 0)
            {
                tokens = await reads.TryReadAsync(ServiceCheckName.Login, cancellationToken =>
                    ReadPodTokensAsync(view.Set, mesh, cancellationToken)
                );
                IEnumerable<LoginToken> podTokens = (tokens ?? []).Where(token =>
                    podsWithoutToken.Any(pod => pod.CanHold(token))
                );
                accessors.AddRange(podTokens.Take(MaxPods).Select(static token => token.AccessorId));
            }

            view = view with { Logins = view.Logins with { Tokens = tokens } };
        }

        Dictionary<string, TokenGrants>? grants = await reads.TryReadAsync(null, cancellationToken =>
            ReadGrantsAsync(accessors.OfType<string>().Distinct(), cancellationToken)
        );
        return view with { Logins = view.Logins with { Grants = grants ?? [] } };
    }

    private static MeshPod[] FindPodsWithoutToken(MeshView mesh, LoginToken[] tokens) =>
        [.. mesh.Pods.Where(pod => mesh.LogsInHere(pod) && pod.Started is not null && !tokens.Any(pod.CanHold))];

    private async Task<Dictionary<string, TokenGrants>> ReadGrantsAsync(
        IEnumerable<string> accessors,
        CancellationToken cancellationToken
    )
    {
        (string, TokenGrants)[] grants = await Task.WhenAll(accessors.Select(ReadTokenAsync));
        return grants.ToDictionary();

        async Task<(string, TokenGrants)> ReadTokenAsync(string accessorId)
        {
            JsonElement token = await reads.Agent.FindTokenAsync(accessorId, cancellationToken);
            return (accessorId, ServiceJson.ParseGrants(token));
        }
    }

    private async Task<ServiceLogins> AddMethodsAsync(
        ServiceLogins logins,
        MeshView mesh,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> methods = await reads.Agent.ReadKubernetesAuthMethodsAsync(cancellationToken);
        JsonElement rules = await reads.Agent.LookUpAsync("acl/binding-rules", "acl:read", cancellationToken);
        return logins with
        {
            Methods = [.. methods.Select(static method => method.Text("Name"))],
            BrokenMethods = await AuthMethods.FindBrokenAsync(reads.Cluster, mesh, methods, cancellationToken),
            Rules =
            [
                .. rules
                    .Items()
                    .Select(static rule => new BindingRule(
                        rule.Text("AuthMethod"),
                        rule.Text("Selector"),
                        rule.Text("BindType"),
                        rule.Text("BindName")
                    )),
            ],
        };
    }

    private Task<LoginToken[]?> ReadServiceTokensAsync(ServiceView view) =>
        reads.ReadConsulAsync(
            ServiceCheckName.Login,
            $"acl/tokens?servicename={Uri.EscapeDataString(view.Name)}",
            "acl:read",
            list =>
                list.Items()
                    .Select(token =>
                        CatalogEntries.ParseLoginToken(token.Deserialize<TokenEntry>()!, view.Set.ObservedAt)
                    )
                    .OfType<LoginToken>()
                    .ToArray()
        );

    // Only this list has the tokens with a role or another identity.
    private async Task<LoginToken[]> ReadPodTokensAsync(
        PetSetObservation set,
        MeshView mesh,
        CancellationToken cancellationToken
    )
    {
        var catalog = new CatalogEntries(reads.Cluster, set, new LargeReader(reads.Cluster, set), stale: true);
        HashSet<string> names = [.. mesh.Pods.SelectMany(static pod => pod.LoginNames)];
        var tokens = new List<LoginToken>();
        foreach (string method in AuthMethods.GetUsedNames(mesh))
        {
            IEnumerable<LoginToken> methodTokens = await catalog.ReadLoginTokensAsync(method, cancellationToken);
            tokens.AddRange(methodTokens.Where(token => names.Contains(token.Pod.FullName)));
        }

        return [.. tokens];
    }

    private async Task<ServiceView> AddLogsAsync(ServiceView view)
    {
        ServicePod[] problemPods =
        [
            .. view
                .Pods.Where(static pod => pod is { Problem: not null, IsTerminating: false })
                .Union(view.UnregisteredPods)
                .Take(MaxPods),
        ];
        IEnumerable<ObservedPod> servers = view.Set.Pods.Where(pod =>
            pod is { Running: true, Ready: true } && view.Settings is not { HasAcls: false }
        );
        ServiceCheckName? link = view.IsMissing ? ServiceCheckName.Login : null;
        List<(DateTimeOffset Time, string Text)>[] logs = await Task.WhenAll(
            problemPods
                .Select(pod => reads.ReadLogAsync(null, pod.Id.Namespace, pod.Id.Name, pod.Container))
                .Concat(
                    servers.Select(pod =>
                        reads.ReadLogAsync(link, view.Set.Workload.Namespace, pod.Name, pod.Container)
                    )
                )
        );
        List<Denial> denials = [.. logs.Skip(problemPods.Length).SelectMany(ParseDenials)];
        List<ServicePod> pods = [.. view.Pods];
        foreach ((ServicePod pod, List<(DateTimeOffset Time, string Text)> log) in problemPods.Zip(logs))
        {
            string? error = log.FindLast(static line =>
                line.Text.Contains("error", StringComparison.OrdinalIgnoreCase)
            ).Text;
            pods[pods.IndexOf(pod)] = pod with { LastError = error ?? log.LastOrDefault().Text };

            // The servers do not log what a client agent denies. In an application's log, "Permission denied" alone can
            // be about a file.
            IEnumerable<Denial> podDenials = ParseDenials(log)
                .Where(denial => !pod.IsInjected && (denial.Permission is not null || denial.IsTokenUnknown));
            denials.AddRange(podDenials.Select(denial => denial with { Sender = pod.Address }));
        }

        return view with
        {
            Pods = pods,
            Logins = new() { Denials = [.. denials.OrderByDescending(static denial => denial.Time)] },
        };

        static IEnumerable<Denial> ParseDenials(List<(DateTimeOffset Time, string Text)> log) =>
            log.Select(static line => Denial.Parse(line.Text, line.Time)).OfType<Denial>();
    }
}
