namespace ConsulPets.Engine.Consul;

internal sealed partial class ConsulClient
{
    // Their answers are short. ACLs filter these lists instead of denying them, so the server logs no error.
    private static readonly (string Endpoint, string Path)[] ReadProbes =
    [
        ("/v1/health", "v1/health/service/consul?"),
        ("/v1/catalog", "v1/catalog/service/consul?"),
        ("/v1/kv", "v1/kv/consulpets-serving/?keys&"),
    ];

    /// <summary>
    /// Sends reads of the kind that applications send. Returns the best result of those that the server does not block.
    /// </summary>
    /// <param name="stale">True to read this server's own copy, which also works without a leader.</param>
    public async Task<ObservedReads> ProbeReadsAsync(bool stale, CancellationToken cancellationToken)
    {
        IEnumerable<string> paths = ReadProbes.Select(read => stale ? $"{read.Path}stale" : read.Path[..^1]);
        ObservedReads?[] results = await Task.WhenAll(paths.Select(path => ProbeReadAsync(path, cancellationToken)));
        string[] blockedEndpoints =
        [
            .. ReadProbes.Where((_, index) => results[index] is null).Select(static read => read.Endpoint),
        ];

        // The server can block the endpoint that has not responded, so another answer is not enough.
        bool haveAllResponded = !results.Any(static reads => reads?.Result == ReadResult.NoResponse);
        ObservedReads bestResult = results
            .OfType<ObservedReads>()
            .Where(reads => haveAllResponded || reads.Result != ReadResult.Answered)
            .MinBy(static reads => reads.Result)
            ?? new(ReadResult.Answered) { BlocksAll = true };
        return bestResult with { BlockedEndpoints = blockedEndpoints };
    }

    /// <returns>Null if the server blocks the endpoint.</returns>
    private async Task<ObservedReads?> ProbeReadAsync(string path, CancellationToken cancellationToken)
    {
        ConsulResponse? response = null;
        try
        {
            response = await agent.SendAsync(HttpMethod.Get, path, null, cancellationToken);
            if (response.Status == 403 && AgentConnection.IsEndpointBlocked(GetText(response)))
            {
                return null;
            }

            if (response.Status is 429 or >= 500)
            {
                EnsureSuccess(response, "none");
            }

            return new(ReadResult.Answered) { ClockOffset = response.ClockOffset };
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            ReadResult result = exception.ErrorId switch
            {
                ErrorId.ConsulPermissionDenied or ErrorId.TokenNotYetValid => ReadResult.Answered,
                ErrorId.ConsulBusy => ReadResult.Throttled,
                ErrorId.ConsulRequestFailed => ReadResult.Failed,
                _ => ReadResult.NoResponse,
            };
            string message = response is null
                ? exception.Message
                : FormattableString.Invariant($"status {response.Status}, {GetText(response).Split('\n')[0]}");
            return new(result, message.Trim().TrimEnd('.'));
        }
    }
}
