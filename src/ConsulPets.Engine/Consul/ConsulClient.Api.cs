using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <param name="HideSecrets">Cleans the text of an error, which can quote the body.</param>
/// <param name="AcceptsRefusal">Whether the statuses 404 and 409 are results.</param>
/// <param name="OnLine">Receives the lines of an endless response.</param>
internal sealed record ApiCall(
    ApiRequest Request,
    HttpContent? Body,
    TimeSpan Timeout,
    Func<string, string> HideSecrets,
    bool AcceptsRefusal,
    Func<string, Task> OnLine
);

internal sealed partial class ConsulClient
{
    /// <summary>
    /// Sends a user's request, and copies the body of the response to a stream. A write is sent only once.
    /// </summary>
    public async Task<ConsulApiResponse> InvokeAsync(ApiCall call, Stream target, CancellationToken cancellationToken)
    {
        try
        {
            return await InvokeAsync(call, target, null, cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (call.Request.IsWrite
                && (exception.Kind == ErrorKind.ConnectionError || exception.ErrorId == ErrorId.ConsulRequestFailed)
            )
        {
            Advice action = "Check whether Consul applied the change before you retry. " + exception.Advice;
            throw new ConsulPetsException(exception.ErrorId, exception.Message, action, exception.Target, exception)
            {
                EndsCommand = exception.EndsCommand,
            };
        }
    }

    /// <inheritdoc cref="AgentConnection.PinAsync"/>
    public Task<AgentConnection> PinAsync(CancellationToken cancellationToken) => agent.PinAsync(cancellationToken);

    /// <summary>Returns which keys a request would delete now. A token can lack the permission to list them.</summary>
    public async Task<string> DescribeDeletedKeysAsync(
        ApiRequest request,
        IReadOnlyList<string> prefixes,
        CancellationToken cancellationToken
    )
    {
        var keys = new SortedSet<string>(StringComparer.Ordinal);
        bool isFiltered = false;
        try
        {
            foreach (string prefix in prefixes)
            {
                ConsulResponse response = await agent.SendAsync(
                    HttpMethod.Get,
                    request.CreateKeyListRequest(prefix).Address,
                    null,
                    cancellationToken
                );
                string[] listedKeys =
                    response.Status == 404
                        ? []
                        : ParseJson(EnsureSuccess(response, "key:list")).Deserialize<string[]>() ?? [];
                keys.UnionWith(listedKeys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)));
                isFiltered |= response.IsFiltered;
            }
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            return $"Cannot list the keys that the request deletes. {exception.Message}";
        }

        return ApiRequest.DescribeDeleted(keys) + (isFiltered ? " ACLs hide more keys." : null);
    }

    private async Task<ConsulApiResponse> InvokeAsync(
        ApiCall call,
        Stream target,
        string? tokenOverride,
        CancellationToken cancellationToken
    )
    {
        using HttpRequestMessage request = AgentConnection.CreateRequest(
            new HttpMethod(call.Request.Method),
            call.Request.Address,
            tokenOverride
        );
        request.Content = call.Body;
        request.Headers.ExpectContinue = call.Body is StreamContent;
        request.Headers.AcceptEncoding.ParseAdd("gzip;q=0");
        using HttpResponseMessage response = await agent.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            call.Timeout,
            cancellationToken
        );
        int status = (int)response.StatusCode;
        if (!response.IsSuccessStatusCode)
        {
            using var body = new MemoryStream();
            await agent.ReceiveAsync(response, body, null, cancellationToken);
            string text = Encoding.UTF8.GetString(body.ToArray()).Trim();
            bool canRepeat = status == 403 && !call.Request.IsWrite && tokenOverride is null;
            if (
                canRepeat
                && await agent.FindRecoveryTokenAsync(call.Request.Address, text, cancellationToken)
                    is { } recoveryToken
            )
            {
                return await InvokeAsync(call, target, recoveryToken, cancellationToken);
            }

            bool isAcceptedStatus = call.AcceptsRefusal && status is 404 or 409;
            if (!isAcceptedStatus && !ApiRequest.IsHealthReport(status, text))
            {
                ThrowApiError(call.Request, status, call.HideSecrets(text));
            }

            body.WriteTo(target);
        }
        else if (call.Request.IsStreaming)
        {
            using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancellationToken));
            while (await reader.ReadLineAsync(cancellationToken) is { } line)
            {
                await call.OnLine(line);
            }
        }
        else
        {
            await agent.ReceiveAsync(response, target, null, cancellationToken);
        }

        return new ConsulApiResponse
        {
            Server = Name,
            StatusCode = status,
            Headers = response
                .Headers.Concat(response.Content.Headers)
                .ToDictionary(
                    static header => header.Key,
                    static header => string.Join(", ", header.Value),
                    StringComparer.OrdinalIgnoreCase
                ),
        };
    }

    private void ThrowApiError(ApiRequest request, int status, string text)
    {
        // "ACL not found" can also mean the token that the request is about.
        bool isAboutToken =
            request.Address.StartsWith("v1/acl/token/", StringComparison.Ordinal)
            && text.Contains("not found", StringComparison.Ordinal);
        if (status == 403 && !isAboutToken)
        {
            agent.ThrowIfTokenIsAtFault(text);
        }

        if (status is 403 or 429 or >= 500)
        {
            EnsureSuccess(
                new ConsulResponse(status, Encoding.UTF8.GetBytes(text), IsFiltered: false),
                $"for {request}"
            );
        }

        (ErrorId error, string action) = status switch
        {
            404 => (ErrorId.ConsulNotFound, "Check the path. To get this status as a result, use -FullResponse."),
            409 => (
                ErrorId.ConsulConflict,
                "Read the current data, then retry. To get the details as objects, use -FullResponse."
            ),
            < 400 => (
                ErrorId.ConsulRequestInvalid,
                "Check the path and its final slash. The command does not follow redirects."
            ),
            _ => (
                ErrorId.ConsulRequestInvalid,
                "Check the path, the method, and the body. See https://developer.hashicorp.com/consul/api-docs"
            ),
        };
        string reason = text.Length == 0 ? string.Empty : $": {text[..Math.Min(text.Length, 1000)].TrimEnd('.')}";
        string message = FormattableString.Invariant(
            $"Consul on '{Name}' returned status {status} for {request}{reason}."
        );
        throw new ConsulPetsException(error, message, action, request.ToString());
    }
}
