namespace ConsulPets.Observing;

/// <summary>How a server responds to the reads of an application, from the best result to the worst.</summary>
internal enum ReadResult
{
    /// <summary>It has answered at least one read, or blocks all of them. A denial by the ACLs is an answer.</summary>
    Answered,

    /// <summary>A limit has refused the reads, or a new connection.</summary>
    Throttled,

    /// <summary>Consul has returned another error.</summary>
    Failed,

    /// <summary>It has not responded, or has no leader.</summary>
    NoResponse,
}

/// <param name="Message">The error, without a period.</param>
internal sealed record ObservedReads(ReadResult Result, string Message = "")
{
    /// <summary>The endpoints whose read <c>http_config.block_endpoints</c> refuses, such as <c>/v1/kv</c>.</summary>
    public IReadOnlyList<string> BlockedEndpoints { get; init; } = [];

    public bool BlocksAll { get; init; }

    /// <summary>How long each attempt has had this result.</summary>
    public TimeSpan Duration { get; init; }

    /// <summary>How far the server's clock is ahead of this machine's.</summary>
    public TimeSpan ClockOffset { get; init; }
}
