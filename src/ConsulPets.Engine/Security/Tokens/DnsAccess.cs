using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Lets the servers answer DNS queries with a token, and takes that back.</summary>
internal sealed class DnsAccess(ClusterConnection cluster, PetSetObservation set, DnsSettings settings)
{
    public const string Setting = "dns";

    // A server prefers the token in its data folder to its settings. So this entry of the Secret with the settings
    // names the servers that did not run when the token changed.
    private const string OutdatedServersEntry = "servers-with-previous-dns-token";

    private static readonly TimeSpan TakeBackTimeout = TimeSpan.FromSeconds(10);

    private readonly ObservedWorkload workload = set.Workload;
    private readonly ServerTokens servers = new(cluster, set);

    private ServerSecret SettingsSecret =>
        new(cluster.Api, workload.Namespace, SecretNames.ServerSecrets(workload.Name));

    private bool HasOwnSettings =>
        workload.TokenSecret is not null
        && workload.Credentials.GossipKey?.Name == SecretNames.ServerSecrets(workload.Name);

    public static async Task<DnsAccess> OpenAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        CancellationToken cancellationToken
    ) => new(cluster, set, await cluster.Agent(set).ReadDnsSettingsAsync(cancellationToken));

    public async Task<bool> IsAnsweringAsync(CancellationToken cancellationToken)
    {
        if (settings.Port <= 0)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"The servers of '{workload.Name}' have no port for DNS.",
                "Set 'ports.dns' in their settings first.",
                workload.FullName
            );
        }

        if ((await FindSilentServersAsync(servers.GetRunningServers(), cancellationToken)).Length > 0)
        {
            return false;
        }

        if (!settings.HasToken || !HasOwnSettings)
        {
            return true;
        }

        JsonElement? json = await cluster.TryAsync("cannot read the settings of the servers", () =>
            SettingsSecret.FindAsync(cancellationToken)
        );
        return GetOutdatedServers(json ?? default).Length == 0;
    }

    /// <summary>Returns the servers that do not answer a query. Empty if DNS is off.</summary>
    public async Task<string[]> FindSilentServersAsync(ObservedPod[] pods, CancellationToken cancellationToken)
    {
        if (settings.Port <= 0)
        {
            return [];
        }

        bool[] answers = await Task.WhenAll(pods.Select(pod => AskAsync(pod, cancellationToken)));
        return [.. pods.Where((_, index) => !answers[index]).Select(static pod => pod.Name)];
    }

    /// <summary>Returns a method that also works after a server has got a new volume.</summary>
    public async Task<DnsMethod> ChooseMethodAsync(CancellationToken cancellationToken)
    {
        if (!settings.HasToken)
        {
            return DnsMethod.Anonymous;
        }

        if (!HasOwnSettings)
        {
            throw DnsRules.RefuseOtherSettings(workload).ToException(workload.FullName);
        }

        await SettingsSecret.CheckManagerAsync(cancellationToken);
        return DnsMethod.Settings;
    }

    /// <summary>Returns after each running server has answered a query.</summary>
    public async Task EnableAsync(
        DnsMethod method,
        string tokenName,
        string secret,
        CancellationToken cancellationToken
    )
    {
        if (method == DnsMethod.Anonymous)
        {
            await WidenAnonymousTokenAsync(tokenName, cancellationToken);
            return;
        }

        string[] outdatedServers = await SetTokenAsync(secret, cancellationToken);
        await WaitForAnswersAsync(cancellationToken);
        if (outdatedServers.Length > 0)
        {
            throw DnsRules.ReportOutdatedServers(workload, tokenName, outdatedServers).ToException(workload.FullName);
        }
    }

    /// <summary>Stores the token for new servers first, and then gives it to those that run.</summary>
    /// <param name="secret">Null to remove the token.</param>
    /// <returns>The servers that do not run, and can keep a previous token.</returns>
    public async Task<string[]> SetTokenAsync(string? secret, CancellationToken cancellationToken)
    {
        string[] outdatedServers = [];
        if (HasOwnSettings)
        {
            JsonElement json = await SettingsSecret.FindAsync(cancellationToken) ?? default;
            JsonObject configuration = SecretData.ParseConfiguration(json);
            JsonObject tokens = configuration["acl"]!["tokens"]!.AsObject();
            bool replacesToken = (string?)tokens[Setting] is { } previous && previous != secret;
            IEnumerable<string> candidates = replacesToken
                ? workload.DesiredOrdinals.Select(ordinal => FormattableString.Invariant($"{workload.Name}-{ordinal}"))
                : GetOutdatedServers(json);
            IEnumerable<string> runningServers = servers.GetRunningServers().Select(static pod => pod.Name);
            outdatedServers = [.. candidates.Except(runningServers).Where(IsDesired)];
            tokens.Remove(Setting);
            if (secret is not null)
            {
                tokens[Setting] = secret;
            }

            var entries = new Dictionary<string, string?>
            {
                [SecretNames.ConfigurationEntry] = configuration.ToJsonString(),
                [OutdatedServersEntry] = outdatedServers.Length == 0 ? null : string.Join(' ', outdatedServers),
            };
            await SettingsSecret.ChangeAsync(json.ResourceVersion(), entries, cancellationToken);
            cluster.OnWritten?.Invoke($"Settings {SettingsSecret.Path}");
        }

        foreach (ObservedPod pod in servers.GetRunningServers())
        {
            await cluster.Agent(workload, pod).SetAgentTokenAsync(Setting, secret ?? string.Empty, cancellationToken);
            cluster.OnWritten?.Invoke($"DnsToken {pod.Name}");
        }

        return outdatedServers;

        bool IsDesired(string server) =>
            PodNaming.ParseOrdinal(server, workload.Name) is { } ordinal && workload.IncludesOrdinal(ordinal);
    }

    private static string[] GetOutdatedServers(JsonElement secret) =>
        SecretData.FindEntry(secret, OutdatedServersEntry)?.Split(' ') ?? [];

    private async Task WidenAnonymousTokenAsync(string tokenName, CancellationToken cancellationToken)
    {
        ConsulClient agent = cluster.Agent(workload, ReadOrder.PreferLeader(set));
        NamedToken before = await TokenReader.ReadNamedAsync(agent, tokenName, cancellationToken);
        string[] policyIds = [before.Policy!.ID];
        await agent.ChangeAnonymousPoliciesAsync(ids => ids.Union(policyIds), cancellationToken);
        cluster.OnWritten?.Invoke($"AnonymousToken {workload.Name}");
        try
        {
            await WaitForAnswersAsync(cancellationToken);
        }
        catch (Exception exception)
        {
            string? remainder = before.IsAnonymous
                ? "An earlier run has added the policy to the anonymous token, which still has it."
                : await TakeBackAsync(agent, policyIds);
            if (exception is ConsulPetsException failure)
            {
                throw DescribeFailure(failure, before, remainder);
            }

            throw;
        }
    }

    // Returns null if it has succeeded. It also runs after the user has stopped the command.
    private static async Task<string?> TakeBackAsync(ConsulClient agent, string[] policyIds)
    {
        ObservedFailure? failure = await TolerantRead.CatchFailureAsync(
            timeoutToken => agent.ChangeAnonymousPoliciesAsync(ids => ids.Except(policyIds), timeoutToken),
            TakeBackTimeout,
            CancellationToken.None
        );
        return failure is null
            ? null
            : $"The command cannot take the policy from the anonymous token. {failure.Message}";
    }

    /// <param name="remainder">Why the anonymous token still has the policy. Null if it does not.</param>
    private ConsulPetsException DescribeFailure(ConsulPetsException failure, NamedToken token, string? remainder)
    {
        Advice advice = failure.Advice;
        if (failure.ErrorId == ErrorId.WaitTimedOut)
        {
            advice =
                "Check whether the server has the setting 'acl.tokens.default'. "
                + $"DNS then uses that token, so add the policy '{token.Policy!.Name}' to it.";
        }

        if (remainder is not null)
        {
            ShellCommand removal = $"Remove-ConsulToken {token.Name} -PetSet {workload.Name}";
            advice += "\n";
            advice += Advice.Run("To hide nodes and services from requests without a token again", removal);
        }

        string result = remainder ?? "The command has removed the policy from the anonymous token again.";
        return new ConsulPetsException(
            failure.ErrorId,
            $"{failure.Message} {result}",
            advice,
            workload.FullName,
            failure
        );
    }

    private Task WaitForAnswersAsync(CancellationToken cancellationToken) =>
        servers.WaitForEachAsync(
            servers.GetRunningServers(),
            pod => AskAsync(pod, cancellationToken),
            "answers no DNS query",
            UnknownToken.MaxReplicationDelay,
            cancellationToken
        );

    private Task<bool> AskAsync(ObservedPod pod, CancellationToken cancellationToken) =>
        DnsQuery.IsAnsweredAsync(cluster, workload, pod, settings, cancellationToken);
}
