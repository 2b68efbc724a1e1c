namespace ConsulPets.Engine.Consul;

internal sealed partial class ConsulClient
{
    // Their answers are short. ACLs filter these lists instead of denying them, so the server logs no error.
    private static readonly (string Endpoint, string Path)[] OrdinaryReads =
    [
        ("/v1/health", "v1/health/service/consul?"),
        ("/v1/catalog", "v1/catalog/service/consul?"),
        ("/v1/kv", "v1/kv/consulpets-serving/?keys&"),
    ];

    /// <summary>
    /// Sends reads of the kind that applications send. Returns the best result of those that the server does not block.
    /// </summary>
    /// <param name="stale">True to read this server's own copy, which also works without a leader.</param>
    public async Task<ObservedReads> OrdinaryReadsAsync(bool stale, CancellationToken cancellationToken)
    {
        ObservedReads?[] results = await Task.WhenAll(
            OrdinaryReads.Select(read =>
                OrdinaryReadAsync(stale ? $"{read.Path}stale" : read.Path[..^1], cancellationToken)
            )
        );
        string[] blocked =
        [
            .. OrdinaryReads.Where((_, index) => results[index] is null).Select(static read => read.Endpoint),
        ];

        // The server can block the endpoint that has not responded, so another answer is not enough.
        bool isComplete = !results.Any(static reads => reads?.Result == ReadResult.Silent);
        ObservedReads best = results
            .OfType<ObservedReads>()
            .Where(reads => isComplete || reads.Result != ReadResult.Answered)
            .MinBy(static reads => reads.Result)
            ?? new(ReadResult.Answered) { BlocksAll = true };
        return best with { Blocked = blocked };
    }

    /// <returns>Null if the server blocks the endpoint.</returns>
    private async Task<ObservedReads?> OrdinaryReadAsync(string path, CancellationToken cancellationToken)
    {
        ConsulResponse? response = null;
        try
        {
            response = await agent.SendAsync(HttpMethod.Get, path, null, cancellationToken);
            if (response.Status == 403 && AgentConnection.IsEndpointBlocked(Text(response)))
            {
                return null;
            }

            if (response.Status is 429 or >= 500)
            {
                Checked(response, "none");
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
                _ => ReadResult.Silent,
            };
            string message = response is null
                ? exception.Message
                : FormattableString.Invariant($"status {response.Status}, {Text(response).Split('\n')[0]}");
            return new(result, message.Trim().TrimEnd('.'));
        }
    }
}
