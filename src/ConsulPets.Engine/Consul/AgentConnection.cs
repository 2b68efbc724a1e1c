using System.Net;
using System.Text;

namespace ConsulPets.Engine.Consul;

/// <summary>
/// Sends requests to one Consul agent, with the right token, and reports failures as errors that a user can act on.
/// </summary>
/// <param name="name">The Pod or address, for messages.</param>
/// <param name="route">How the Pod is reached; null for an address that the user specified.</param>
/// <param name="getClient">Returns the HTTP client. Its base address is the root of the agent's API.</param>
/// <param name="token">The ACL token; null for the token in the set's Secret.</param>
internal sealed partial class AgentConnection(
    string name,
    ConsulRoute? route,
    Func<CancellationToken, Task<HttpClient>> getClient,
    string? token,
    ITokenSource? credentials = null
)
{
    private const string TokenHeader = "X-Consul-Token";
    private const string AnonymousToken = "";
    private const int ChunkBytes = 128 * 1024;

    /// <summary>The longest time without data in the body of a response.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    public string Name => name;

    public Action? OnResponse { get; set; }

    public bool OmitsPassword { get; set; }

    /// <summary>
    /// Whether a later command can use the connection before it has seen the Pod again. An IP address can belong to
    /// another Pod by then.
    /// </summary>
    public bool CanBeReused => route != ConsulRoute.Direct;

    private Action<HttpRequestMessage>? OnRequest { get; init; }

    private (HttpClient Client, string Token)? Pinned { get; init; }

    public static AgentConnection ThroughApiServer(
        KubernetesApi api,
        string namespaceName,
        ObservedPod pod,
        string? token,
        ITokenSource? credentials = null,
        bool isProxyChosen = false
    )
    {
        var route = PodRoute.GetOrCreate(api.Connection, namespaceName, pod, isProxyChosen);
        return new AgentConnection(
            pod.Name,
            ConsulRoute.ApiProxy,
            _ => Task.FromResult(route.Client),
            token,
            credentials
        )
        {
            OnRequest = request => api.OnRequest?.Invoke(Describe(request)),
        };

        string Describe(HttpRequestMessage request)
        {
            if (route.UsesPortForwardFor(request.Method))
            {
                return $"{request.Method} {request.RequestUri} by port-forward to {pod.Name}";
            }

            Uri proxyPath = api.Connection.Server.MakeRelativeUri(route.ProxyAddress);
            return $"{request.Method} {proxyPath}{request.RequestUri}";
        }
    }

    public static AgentConnection ForAddress(ConsulAddress address, string? token) =>
        new(
            address.UnixSocket ?? address.Server.GetLeftPart(UriPartial.Authority),
            null,
            _ => Task.FromResult(AgentHttpClient.GetOrCreate(address)),
            token
        );

    /// <param name="tokenOverride">The ACL token; null for that of the connection.</param>
    public static HttpRequestMessage CreateRequest(HttpMethod method, string path, string? tokenOverride)
    {
        var request = new HttpRequestMessage(method, path);
        if (tokenOverride is not null)
        {
            request.Headers.TryAddWithoutValidation(TokenHeader, tokenOverride);
        }

        return request;
    }

    public static bool HasToken(HttpRequestMessage request) =>
        request.Headers.TryGetValues(TokenHeader, out IEnumerable<string>? values)
        && values.Any(static value => value != AnonymousToken);

    public Task<ConsulResponse> GetWithoutTokenAsync(string path, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, path, null, AnonymousToken, GetTimeout(HttpMethod.Get), cancellationToken);

    /// <summary>
    /// Returns a connection with the present address and token, which reads nothing from Kubernetes and can outlive the
    /// command.
    /// </summary>
    public async Task<AgentConnection> PinAsync(CancellationToken cancellationToken)
    {
        HttpClient client = await getClient(cancellationToken);
        string? currentToken = await GetTokenAsync(cancellationToken);
        return CreatePinned(name, route, client, currentToken ?? AnonymousToken, OmitsPassword);
    }

    public bool IsSameAs(AgentConnection other) => Pinned is not null && Pinned == other.Pinned;

    /// <summary>
    /// Returns the token for a request about the agent itself, if the response shows that it does not know the set's
    /// token.
    /// </summary>
    public async Task<string?> FindRecoveryTokenAsync(string path, string response, CancellationToken cancellationToken)
    {
        if (token is not null || credentials is null)
        {
            return null;
        }

        if (!IsTokenUnknown(response) || !path.StartsWith("v1/agent/", StringComparison.Ordinal))
        {
            return null;
        }

        return await credentials.FindRecoveryTokenAsync(cancellationToken);
    }

    public Task<ConsulResponse> SendAsync(
        HttpMethod method,
        string path,
        string? body,
        CancellationToken cancellationToken
    ) => SendAsync(method, path, body, null, GetTimeout(method), cancellationToken);

    /// <summary>Sends a request for a response that can take long.</summary>
    public Task<ConsulResponse> GetAsync(string path, TimeSpan timeout, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, path, null, null, timeout, cancellationToken);

    private async Task<ConsulResponse> SendAsync(
        HttpMethod method,
        string path,
        string? body,
        string? tokenOverride,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        using HttpRequestMessage request = CreateRequest(method, path, tokenOverride);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await SendAsync(
            request,
            HttpCompletionOption.ResponseContentRead,
            timeout,
            cancellationToken
        );
        byte[] content = await response.Content.ReadAsByteArrayAsync(cancellationToken);
        if (response.StatusCode == HttpStatusCode.Forbidden)
        {
            string text = Encoding.UTF8.GetString(content);
            if (IsTokenUnknown(text) && token is null && credentials is not null && tokenOverride is null)
            {
                if (credentials.IsTokenGuessed)
                {
                    ConsulResponse? anonymousResponse = await RetryWithoutTokenAsync(
                        credentials,
                        method,
                        path,
                        body,
                        timeout,
                        cancellationToken
                    );
                    if (anonymousResponse is not null)
                    {
                        return anonymousResponse;
                    }
                }

                if (await FindRecoveryTokenAsync(path, text, cancellationToken) is { } recoveryToken)
                {
                    return await SendAsync(method, path, body, recoveryToken, timeout, cancellationToken);
                }
            }

            if (tokenOverride != AnonymousToken)
            {
                ThrowIfTokenIsAtFault(text);
            }
        }

        if (
            response.IsSuccessStatusCode
            && tokenOverride is null
            && path.StartsWith("v1/operator/", StringComparison.Ordinal)
        )
        {
            credentials?.ReportAcceptedToken();
        }

        bool isFiltered = ConsulResponse.IsFilteredByAcls(response);
        TimeSpan offset = response.Headers.Date is { } serverTime ? serverTime - DateTimeOffset.UtcNow : TimeSpan.Zero;
        return new ConsulResponse((int)response.StatusCode, content, isFiltered)
        {
            ClockOffset = offset.Duration() > TimeSpan.FromSeconds(2) ? offset : TimeSpan.Zero,
            Index = ConsulResponse.FindIndex(response),
        };
    }

    /// <summary>Sends a request whose body, and that of the response, can be a stream.</summary>
    /// <param name="completion">
    /// Whether to return when the headers of the response have arrived, or its whole body.
    /// </param>
    /// <param name="timeout">The longest wait for that.</param>
    public async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        HttpCompletionOption completion,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        string? secret = request.Headers.Contains(TokenHeader) ? null : await GetTokenAsync(cancellationToken);
        if (!string.IsNullOrEmpty(secret))
        {
            // Not "?token=": the API server logs paths, and Consul 1.15 and later warn about it.
            request.Headers.TryAddWithoutValidation(TokenHeader, secret);
        }

        if (route != ConsulRoute.ApiProxy && !OmitsPassword)
        {
            request.Headers.Authorization = ConsulEnvironment.GetAuthorization();
        }

        // If a connection closes without a response, .NET repeats a request that has no content.
        if (request.Method != HttpMethod.Get)
        {
            request.Content ??= new ByteArrayContent([]);
        }

        HttpClient client = await getClient(cancellationToken);
        RequestPrecondition.Enforce();
        using var deadline = new Deadline(timeout, cancellationToken);
        try
        {
            OnRequest?.Invoke(request);
            bool canReadAhead =
                request.Method == HttpMethod.Get
                && CanBeReused
                && completion == HttpCompletionOption.ResponseContentRead;
            HttpResponseMessage response = canReadAhead
                ? await ReadAhead.SendAsync(client, request, CreateSender(client, timeout), deadline.Token)
                : await client.SendAsync(request, completion, deadline.Token);
            OnResponse?.Invoke();
            if (
                request.Method != HttpMethod.Get
                && await RestrictedWriteException.IsRestrictedAsync(response, deadline.Token)
            )
            {
                response.Dispose();
                throw RestrictedWriteException.CreateFixedRouteError(name, route);
            }

            return response;
        }
        catch (OperationCanceledException exception) when (!cancellationToken.IsCancellationRequested)
        {
            TimeSpan expiredTimeout =
                exception.InnerException is TimeoutException ? AgentHttpClient.ConnectTimeout : timeout;
            throw CreateUnreachableError(
                client.BaseAddress!,
                FormattableString.Invariant($"no response within {expiredTimeout.TotalSeconds:0} seconds"),
                exception
            );
        }
        catch (Exception exception) when (IsConnectionFailure(exception))
        {
            throw FindKnownError(exception)
                ?? CreateUnreachableError(
                    client.BaseAddress!,
                    exception.GetBaseException().Message.TrimEnd('.'),
                    exception
                );
        }
    }

    /// <summary>Copies the body of a response to a stream.</summary>
    /// <param name="onReceived">Called with the number of bytes that have arrived.</param>
    public async Task ReceiveAsync(
        HttpResponseMessage response,
        Stream target,
        Action<long>? onReceived,
        CancellationToken cancellationToken
    )
    {
        using Stream body = await response.Content.ReadAsStreamAsync(cancellationToken);
        byte[] chunk = new byte[ChunkBytes];
        long received = 0;
        int length;
        while ((length = await ReadAsync()) > 0)
        {
            await target.WriteAsync(chunk.AsMemory(0, length), cancellationToken);
            received += length;
            onReceived?.Invoke(received);
        }

        async Task<int> ReadAsync()
        {
            using var idleTimeoutSource = new Deadline(IdleTimeout, cancellationToken);
            try
            {
                return await body.ReadAsync(chunk, idleTimeoutSource.Token);
            }
            catch (Exception exception)
                when (IsConnectionFailure(exception)
                    || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested)
                )
            {
                string problem =
                    exception is OperationCanceledException
                        ? FormattableString.Invariant($"no more data within {IdleTimeout.TotalSeconds:0} seconds")
                        : exception.GetBaseException().Message.TrimEnd('.');
                Uri address = response.RequestMessage!.RequestUri!;
                throw CreateUnreachableError(
                    address,
                    FormattableString.Invariant($"the response ended after {received} bytes ({problem})"),
                    exception
                );
            }
        }
    }

    /// <summary>
    /// Returns whether <c>http_config.block_endpoints</c> has caused a status 403. Consul checks that setting before it
    /// looks at the token.
    /// </summary>
    public static bool IsEndpointBlocked(string response) =>
        response.StartsWith("Endpoint is blocked", StringComparison.Ordinal);

    /// <summary>Explains why Consul denied a request, if the set's own token is the reason.</summary>
    /// <param name="response">The body of the response with status 403.</param>
    public void ThrowIfTokenIsAtFault(string response)
    {
        if (token is not null || credentials is null || IsEndpointBlocked(response))
        {
            return;
        }

        credentials.AllowTokenReread();
        if (credentials is { HasToken: false, TokenProblem: { } problem })
        {
            throw new ConsulPetsException(
                ErrorId.ConsulPermissionDenied,
                problem.Message,
                problem.Advice,
                name,
                problem
            );
        }

        // A server of an old version that has just joined can deny everything before it knows the tokens.
        bool deniesManagementToken = credentials.HasManagementToken && response.Trim() == "Permission denied";
        if (credentials.HasToken && (IsTokenUnknown(response) || deniesManagementToken))
        {
            credentials.ReportUnknownToken();
            throw new ConsulPetsException(
                ErrorId.TokenNotYetValid,
                $"Consul on '{name}' does not know the set's token.",
                "If the set is new, wait for its first leader, which creates the token. "
                    + "Otherwise, specify another token with -Token. "
                    + ConsulPreconditions.NewTokenAdvice,
                name
            );
        }
    }

    private static AgentConnection CreatePinned(
        string name,
        ConsulRoute? route,
        HttpClient client,
        string token,
        bool omitsPassword
    ) =>
        new(name, route, _ => Task.FromResult(client), token)
        {
            OmitsPassword = omitsPassword,
            Pinned = (client, token),
        };

    private static HttpSender CreateSender(HttpClient client, TimeSpan timeout) =>
        async (request, cancellationToken) =>
        {
            using var deadline = new Deadline(timeout, cancellationToken);
            return await client.SendAsync(request, deadline.Token);
        };

    public static bool IsTokenUnknown(string response) =>
        response.Contains("ACL not found", StringComparison.OrdinalIgnoreCase);

    private static bool IsConnectionFailure(Exception exception) =>
        exception is HttpRequestException or IOException or ObjectDisposedException;

    private ConsulPetsException? FindKnownError(Exception exception)
    {
        for (Exception? cause = exception; cause is not null; cause = cause.InnerException)
        {
            switch (cause)
            {
                case ConsulPetsException moduleError:
                    return moduleError;
                case CertificateNotTrustedException certificateError:
                    return ConsulTls.CreateNotTrustedError(name, certificateError);
            }
        }

        return null;
    }

    private TimeSpan GetTimeout(HttpMethod method)
    {
        if (method != HttpMethod.Get)
        {
            // Consul responds to a forced leave when gossip has spread it. That took 9 s for a member that was leaving.
            return TimeSpan.FromSeconds(30);
        }

        // A Pod on a lost node never responds, and another Pod can be asked. Without a leader, Consul holds some
        // requests for 7 s.
        return TimeSpan.FromSeconds(route is null ? 10 : 5);
    }

    private ConsulPetsException CreateUnreachableError(Uri address, string problem, Exception cause) =>
        route switch
        {
            null => new(
                ErrorId.ConsulUnreachable,
                $"Cannot connect to Consul at '{name}': {problem}.",
                "Check that the agent runs, and that -Address or CONSUL_HTTP_ADDR is correct.",
                name,
                cause
            )
            {
                EndsCommand = true,
            },
            ConsulRoute.Direct => new(
                ErrorId.PodUnreachable,
                $"Cannot connect to Consul in Pod '{name}' at {address.GetLeftPart(UriPartial.Authority)}: {problem}.",
                "Check that this computer can reach the Pods' IP addresses, or connect with -Via PortForward.",
                name,
                cause
            ),
            _ => new(
                ErrorId.PodUnreachable,
                $"Cannot connect to Consul in Pod '{name}': {problem}.",
                Advice.UnknownCause,
                name,
                cause
            ),
        };
}
