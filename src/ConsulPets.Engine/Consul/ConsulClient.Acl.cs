using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <content>ACL tokens and policies.</content>
internal sealed partial class ConsulClient
{
    /// <summary>Returns a client for the same agent that sends another token.</summary>
    public ConsulClient WithToken(string token) => new(agent.WithToken(token));

    /// <summary>Returns the accessor ID of the token in use, which is not secret.</summary>
    public async Task<string> ReadCurrentAccessorAsync(CancellationToken cancellationToken) =>
        (await GetAsync("v1/acl/token/self", "none", cancellationToken)).Text("AccessorID");

    /// <summary>
    /// Returns the accessor ID of another token. Empty if Consul does not know it, and null if the response does not
    /// say.
    /// </summary>
    public async Task<string?> FindAccessorAsync(string token, CancellationToken cancellationToken)
    {
        using HttpRequestMessage request = AgentConnection.CreateRequest(HttpMethod.Get, "v1/acl/token/self", token);
        using HttpResponseMessage response = await agent.SendAsync(
            request,
            HttpCompletionOption.ResponseContentRead,
            TimeSpan.FromSeconds(5),
            cancellationToken
        );
        ConsulResponse content = await ReadResponseAsync(response, cancellationToken);
        return content.Status switch
        {
            200 => ParseJson(content).Text("AccessorID"),
            403 => string.Empty,
            _ => null,
        };
    }

    /// <summary>Returns the accessor IDs of the tokens that have the policy with all permissions.</summary>
    public async Task<IEnumerable<string>> ReadManagementAccessorsAsync(CancellationToken cancellationToken)
    {
        JsonElement tokens = await GetAsync(
            $"v1/acl/tokens?policy={AclPolicy.ManagementID}",
            "acl:read",
            cancellationToken
        );
        return tokens.Items().Select(static token => token.Text("AccessorID"));
    }

    /// <param name="filter">A query such as <c>policy=ID</c>. Empty for all tokens.</param>
    /// <returns>The tokens, and the time on the server. The secrets in the list are never parsed.</returns>
    public async Task<(IReadOnlyList<AclToken> Tokens, DateTimeOffset Now)> ReadTokensAsync(
        string filter,
        bool stale,
        CancellationToken cancellationToken
    )
    {
        // This list has no pages. As a stream, it needs little memory, and no buffer holds all secrets.
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            WithStale($"v1/acl/tokens?{filter}".TrimEnd('?'), stale)
        );
        using HttpResponseMessage response = await agent.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            ListTimeout,
            cancellationToken
        );
        using var deadline = new Deadline(ListTimeout, cancellationToken);
        try
        {
            if (!response.IsSuccessStatusCode)
            {
                ConsulResponse failure = await ReadResponseAsync(response, deadline.Token);
                EnsureSuccess(failure, "acl:read");
            }

            using Stream body = await response.Content.ReadAsStreamAsync(deadline.Token);
            var tokens = new List<AclToken>();
            long byteCount = await JsonList.ReadAsync(
                body,
                json => tokens.Add(JsonSerializer.Deserialize<AclToken>(json.Span)!),
                deadline.Token
            );
            Interlocked.Add(ref receivedBytes, byteCount);
            return (tokens, response.Headers.Date ?? DateTimeOffset.UtcNow);
        }
        catch (Exception exception)
            when (exception is not ConsulPetsException && !cancellationToken.IsCancellationRequested)
        {
            throw new ConsulPetsException(
                ErrorId.ConsulRequestFailed,
                $"Consul on '{Name}' did not return a complete list of tokens.",
                "Retry.",
                Name,
                exception
            );
        }
    }

    /// <summary>Deletes a token, if it exists.</summary>
    public async Task DeleteTokenAsync(string accessor, CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.SendAsync(
            HttpMethod.Delete,
            $"v1/acl/token/{Uri.EscapeDataString(accessor)}",
            null,
            cancellationToken
        );
        if (!GetText(response).Contains("Cannot find token", StringComparison.OrdinalIgnoreCase))
        {
            EnsureSuccess(response, "acl:write");
        }
    }

    /// <summary>Returns the token with a secret. Null only if Consul says that it does not know the token.</summary>
    public async Task<AclToken?> FindTokenBySecretAsync(string secret, CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent
            .WithToken(secret)
            .SendAsync(HttpMethod.Get, "v1/acl/token/self", null, cancellationToken);
        return AgentConnection.IsTokenUnknown(GetText(response)) && response.Status is 403 or 404
            ? null
            : ParseJson(EnsureSuccess(response, "none")).Deserialize<AclToken>();
    }

    /// <summary>Returns the secret of a token. Consul hides it from callers who cannot create tokens.</summary>
    public async Task<string> ReadSecretAsync(string accessor, CancellationToken cancellationToken)
    {
        JsonElement json = await GetAsync($"v1/acl/token/{accessor}", "acl:write", cancellationToken);
        string secret = json.Text("SecretID");
        return secret != "<hidden>"
            ? secret
            : throw new ConsulPetsException(
                ErrorId.ConsulPermissionDenied,
                $"Consul on '{Name}' hides the secrets of tokens from this token.",
                "Use -Token to specify an ACL token with the permission acl:write.",
                Name
            );
    }

    /// <param name="secret">Null for a secret that Consul generates.</param>
    public async Task<(AclToken Token, string Secret)> CreateTokenAsync(
        string description,
        string policyId,
        TimeSpan? lifetime,
        string? secret,
        CancellationToken cancellationToken
    )
    {
        var body = new
        {
            SecretID = secret,
            Description = description,
            Policies = new[] { new { ID = policyId } },
            ExpirationTTL = lifetime is { } time ? FormattableString.Invariant($"{time.TotalSeconds:0}s") : null,
        };
        JsonElement token = await PutAclObjectAsync("token", body, cancellationToken);
        return (token.Deserialize<AclToken>()!, token.Text("SecretID"));
    }

    /// <summary>Creates a token with all permissions, unless a token has that secret.</summary>
    public async Task CreateManagementTokenAsync(string setName, string secret, CancellationToken cancellationToken)
    {
        string description = $"Management token of {setName}";
        try
        {
            await CreateTokenAsync(description, AclPolicy.ManagementID, null, secret, cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (exception.Message.Contains("SecretID is already in use", StringComparison.Ordinal))
        {
            // Another command or a new leader was faster.
        }
    }

    /// <summary>Takes all permissions from a token. A new leader does not change a token that exists.</summary>
    public Task DisableTokenAsync(AclToken token, CancellationToken cancellationToken) =>
        PutAclObjectAsync($"token/{token.AccessorID}", new { token.Description, token.Local }, cancellationToken);

    /// <summary>Returns after the leader has done what it does after an election, such as creating tokens.</summary>
    public Task WaitForLeaderSetupAsync(CancellationToken cancellationToken) =>
        GetAsync("v1/acl/token/self?consistent", "none", cancellationToken);

    /// <summary>Sets a token that the agent itself uses, such as <c>dns</c>. An empty secret removes it.</summary>
    public Task SetAgentTokenAsync(string setting, string secret, CancellationToken cancellationToken) =>
        SendAsync(
            HttpMethod.Put,
            $"v1/agent/token/{Uri.EscapeDataString(setting)}",
            "agent:write",
            cancellationToken,
            JsonSerializer.Serialize(new { Token = secret })
        );

    /// <summary>Returns all policies, without their rules. This also works without a leader.</summary>
    public async Task<AclPolicy[]> ListPoliciesAsync(CancellationToken cancellationToken) =>
        ParseJson(await ListAsync("v1/acl/policies?stale", "acl:read", cancellationToken)).Deserialize<AclPolicy[]>()
        ?? [];

    /// <returns>Null if the policy does not exist.</returns>
    public async Task<AclPolicy?> FindPolicyAsync(string name, CancellationToken cancellationToken)
    {
        string path = $"v1/acl/policy/name/{Uri.EscapeDataString(name)}";
        using HttpRequestMessage request = AgentConnection.CreateRequest(HttpMethod.Get, path, null);
        using HttpResponseMessage response = await agent.SendAsync(
            request,
            HttpCompletionOption.ResponseContentRead,
            ListTimeout,
            cancellationToken
        );
        ConsulResponse content = await ReadResponseAsync(response, cancellationToken);

        // Older versions give this answer both for a missing policy and for an unknown token of the caller.
        if (content.Status == 403 && AgentConnection.IsTokenUnknown(GetText(content)))
        {
            await ReadCurrentAccessorAsync(cancellationToken);
            return null;
        }

        return content.Status == 404 ? null : ParseJson(EnsureSuccess(content, "acl:read")).Deserialize<AclPolicy>();
    }

    /// <summary>Changes a policy, or creates it if it has no ID.</summary>
    public async Task<AclPolicy> WritePolicyAsync(AclPolicy policy, CancellationToken cancellationToken)
    {
        string path = policy.ID.Length == 0 ? "policy" : $"policy/{policy.ID}";
        return (await PutAclObjectAsync(path, policy, cancellationToken)).Deserialize<AclPolicy>()!;
    }

    public Task DeletePolicyAsync(AclPolicy policy, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Delete, $"v1/acl/policy/{policy.ID}", "acl:write", cancellationToken);

    public async Task<bool> HasRolesAsync(AclPolicy policy, CancellationToken cancellationToken) =>
        (await GetAsync($"v1/acl/roles?policy={policy.ID}", "acl:read", cancellationToken)).Items().Any();

    /// <summary>Replaces the policies of the anonymous token, and keeps everything else of it.</summary>
    public async Task ChangeAnonymousPoliciesAsync(
        Func<IEnumerable<string>, IEnumerable<string>> changeIds,
        CancellationToken cancellationToken
    )
    {
        const string Path = $"token/{AclToken.AnonymousAccessor}";
        JsonElement token = await GetAsync($"v1/acl/{Path}", "acl:write", cancellationToken);
        IEnumerable<string> ids = changeIds(token.Items("Policies").Select(static policy => policy.Text("ID")));
        var body = token
            .EnumerateObject()
            .ToDictionary(static field => field.Name, static field => (object)field.Value);
        body["Policies"] = ids.Select(static id => new { ID = id });
        await PutAclObjectAsync(Path, body, cancellationToken);
    }

    /// <summary>Returns how the agent answers DNS queries.</summary>
    public async Task<DnsSettings> ReadDnsSettingsAsync(CancellationToken cancellationToken)
    {
        JsonElement settings = await ReadDebugConfigAsync(cancellationToken);
        return new DnsSettings(settings.Count("DNSPort"), settings.Text("DNSDomain"))
        {
            HasToken = settings.Find("ACLTokens", "ACLDNSToken") is not null,
        };
    }

    private async Task<JsonElement> PutAclObjectAsync(string path, object body, CancellationToken cancellationToken)
    {
        string json = JsonSerializer.Serialize(body, WithoutNulls);
        return ParseJson(await SendAsync(HttpMethod.Put, $"v1/acl/{path}", "acl:write", cancellationToken, json));
    }
}

/// <param name="Port">Zero or less if DNS is off.</param>
internal sealed record DnsSettings(int Port, string Domain)
{
    /// <summary>Whether the agent can have a token for DNS alone (Consul 1.17 and later).</summary>
    public bool HasToken { get; init; }
}
