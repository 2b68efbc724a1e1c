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
    private const int MostPods = 3;

    public async Task<ServiceView> AddAsync(ServiceView view)
    {
        view = await AddLogsAsync(view);
        if (view.Settings is { HasAcls: false })
        {
            return view;
        }

        MeshView mesh = LoginLink.MeshOf(view);
        string[] used = AuthMethods.UsedIn(mesh);
        if (used.Length > 0 || view.Unregistered.Any())
        {
            view = view with
            {
                Logins = await reads.TryAsync(ServiceLink.Login, cancellationToken =>
                    AddMethodsAsync(view.Logins, mesh, cancellationToken)
                ) ?? view.Logins,
            };
        }

        List<string?> accessors = [LoginLink.DenialOf(view).Denial?.Accessor];
        if (used.Length > 0)
        {
            // Older versions ignore the name, and would return all tokens.
            LoginToken[]? tokens = view.HasVersion(1, 17) ? await OwnTokensAsync(view) : [];
            if (
                tokens is { } own
                && mesh
                    .Pods.Where(pod => mesh.LogsInHere(pod) && pod.Started is not null && !own.Any(pod.CanHold))
                    .ToArray()
                    is [_, ..] others
            )
            {
                tokens = await reads.TryAsync(ServiceLink.Login, cancellationToken =>
                    AllTokensAsync(view.Set, mesh, cancellationToken)
                );
                accessors.AddRange(
                    (tokens ?? [])
                        .Where(token => others.Any(pod => pod.CanHold(token)))
                        .Take(MostPods)
                        .Select(static token => token.AccessorId)
                );
            }

            view = view with { Logins = view.Logins with { Tokens = tokens } };
        }

        Dictionary<string, TokenGrants>? grants = await reads.TryAsync(null, cancellationToken =>
            GrantsAsync(accessors.OfType<string>().Distinct(), cancellationToken)
        );
        return view with { Logins = view.Logins with { Grants = grants ?? [] } };
    }

    private async Task<Dictionary<string, TokenGrants>> GrantsAsync(
        IEnumerable<string> accessors,
        CancellationToken cancellationToken
    ) =>
        (
            await Task.WhenAll(
                accessors.Select(async id =>
                    (id, ServiceJson.Grants(await reads.Agent.FindTokenAsync(id, cancellationToken)))
                )
            )
        ).ToDictionary();

    private async Task<ServiceLogins> AddMethodsAsync(
        ServiceLogins logins,
        MeshView mesh,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> methods = await reads.Agent.KubernetesAuthMethodsAsync(cancellationToken);
        JsonElement rules = await reads.Agent.LookUpAsync("acl/binding-rules", "acl:read", cancellationToken);
        return logins with
        {
            Methods = [.. methods.Select(static one => one.Text("Name"))],
            BrokenMethods = await AuthMethods.BrokenAsync(reads.Cluster, mesh, methods, cancellationToken),
            Rules =
            [
                .. rules
                    .Items()
                    .Select(static one => new BindingRule(
                        one.Text("AuthMethod"),
                        one.Text("Selector"),
                        one.Text("BindType"),
                        one.Text("BindName")
                    )),
            ],
        };
    }

    private Task<LoginToken[]?> OwnTokensAsync(ServiceView view) =>
        reads.ConsulAsync(
            ServiceLink.Login,
            $"acl/tokens?servicename={Uri.EscapeDataString(view.Name)}",
            "acl:read",
            list =>
                list.Items()
                    .Select(one => CatalogEntries.Login(one.Deserialize<TokenEntry>()!, view.Set.Taken))
                    .OfType<LoginToken>()
                    .ToArray()
        );

    // Only this list has the tokens with a role or another identity.
    private async Task<LoginToken[]> AllTokensAsync(
        PetSetObservation set,
        MeshView mesh,
        CancellationToken cancellationToken
    )
    {
        var catalog = new CatalogEntries(reads.Cluster, set, new LargeReader(reads.Cluster, set), stale: true);
        HashSet<string> names = [.. mesh.Pods.SelectMany(static pod => pod.LoginNames)];
        var tokens = new List<LoginToken>();
        foreach (string method in AuthMethods.UsedIn(mesh))
        {
            tokens.AddRange(
                (await catalog.LoginsAsync(method, cancellationToken)).Where(token =>
                    names.Contains(token.Pod.FullName)
                )
            );
        }

        return [.. tokens];
    }

    private async Task<ServiceView> AddLogsAsync(ServiceView view)
    {
        ServicePod[] suspects =
        [
            .. view
                .Pods.Where(static pod => pod is { Problem: not null, IsEnding: false })
                .Union(view.Unregistered)
                .Take(MostPods),
        ];
        IEnumerable<ObservedPod> servers = view.Set.Pods.Where(pod =>
            pod is { Running: true, Ready: true } && view.Settings is not { HasAcls: false }
        );
        ServiceLink? link = view.IsMissing ? ServiceLink.Login : null;
        List<(DateTimeOffset Time, string Text)>[] logs = await Task.WhenAll(
            suspects
                .Select(pod => reads.LogAsync(null, pod.Id.Namespace, pod.Id.Name, pod.Container))
                .Concat(
                    servers.Select(pod => reads.LogAsync(link, view.Set.Workload.Namespace, pod.Name, pod.Container))
                )
        );
        List<Denial> denials = [.. logs.Skip(suspects.Length).SelectMany(DenialsIn)];
        List<ServicePod> pods = [.. view.Pods];
        foreach ((ServicePod pod, List<(DateTimeOffset Time, string Text)> log) in suspects.Zip(logs))
        {
            string? error = log.FindLast(static line =>
                line.Text.Contains("error", StringComparison.OrdinalIgnoreCase)
            ).Text;
            pods[pods.IndexOf(pod)] = pod with { LastError = error ?? log.LastOrDefault().Text };

            // The servers do not log what a client agent denies. In an application's log, "Permission denied" alone can
            // be about a file.
            IEnumerable<Denial> own = DenialsIn(log)
                .Where(denial => !pod.IsInjected && (denial.Permission is not null || denial.IsTokenUnknown));
            denials.AddRange(own.Select(denial => denial with { Sender = pod.Address }));
        }

        return view with
        {
            Pods = pods,
            Logins = new() { Denials = [.. denials.OrderByDescending(static denial => denial.Time)] },
        };

        static IEnumerable<Denial> DenialsIn(List<(DateTimeOffset Time, string Text)> log) =>
            log.Select(static line => Denial.Parse(line.Text, line.Time)).OfType<Denial>();
    }
}
