namespace ConsulPets.Engine.Consul;

internal sealed partial class ConsulClient
{
    // Their answers are short. ACLs filter these lists instead of denying them, so the server logs no error.
    private static readonly string[] OrdinaryReads = ["v1/health/service/consul?", "v1/catalog/service/consul?", "v1/kv/consulpets-serving/?keys&"];

    /// <summary>Sends reads of the kind that applications send, until the server answers one.</summary>
    /// <param name="stale">True to read this server's own copy, which also works without a leader.</param>
    public async Task<ObservedReads> OrdinaryReadsAsync(bool stale, CancellationToken cancellationToken)
    {
        var results = new List<ObservedReads>();
        foreach (string path in OrdinaryReads)
        {
            results.Add(await OrdinaryReadAsync(stale ? $"{path}stale" : path[..^1], cancellationToken));
            if (results[^1].Result is ReadResult.Answered or ReadResult.Silent)
            {
                break;
            }
        }

        return results.MinBy(static reads => reads.Result)!;
    }

    private async Task<ObservedReads> OrdinaryReadAsync(string path, CancellationToken cancellationToken)
    {
        ConsulResponse? response = null;
        try
        {
            response = await agent.SendAsync(HttpMethod.Get, path, null, cancellationToken);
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
            string message = response is null ? exception.Message : FormattableString.Invariant($"status {response.Status}, {Text(response).Split('\n')[0]}");
            return new(result, message.Trim().TrimEnd('.'));
        }
    }
}
