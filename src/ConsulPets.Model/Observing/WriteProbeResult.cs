namespace ConsulPets.Observing;

/// <summary>How a server responds to one kind of write.</summary>
internal enum WriteResult
{
    /// <summary>
    /// The write works. That includes a denial by the ACLs, and a rate limit that lets some writes through.
    /// </summary>
    Works,

    /// <summary>The response says nothing about applications, for example because a permission is missing.</summary>
    Unknown,

    /// <summary>A setting of this server refuses the write.</summary>
    Refused,

    /// <summary>Consul has returned another error. It can be temporary, or come from the leader.</summary>
    Failed,

    /// <summary>The server has not responded, or has no leader.</summary>
    NoResponse,
}

/// <param name="Endpoint">The path in Consul's API, such as <c>/v1/kv</c>.</param>
/// <param name="Message">The error, without a period.</param>
internal sealed record ProbedWrite(string Endpoint, WriteResult Result, string Message = "")
{
    /// <summary>Whether the write has passed Raft. A denial by the ACLs or a rate limit comes before that.</summary>
    public bool IsCommitted { get; init; }

    /// <summary>Whether a setting in <c>http_config</c> refuses this endpoint, or this command's address.</summary>
    public bool IsBlocked { get; init; }

    /// <summary>Whether another attempt can have another result, although the server stays the same.</summary>
    public bool CanRecover => Result is WriteResult.Failed or WriteResult.NoResponse;
}

/// <summary>The responses of one server to writes that change nothing.</summary>
/// <param name="Writes">The write of a key comes first.</param>
internal sealed record WriteProbeResult(IReadOnlyList<ProbedWrite> Writes)
{
    /// <summary>The key that the writes name. It is never created.</summary>
    public const string Key = "consulpets-serving/trial";

    /// <summary>
    /// Whether the server's rate limit lets no write through. On the leader, that affects all servers.
    /// </summary>
    public bool HasZeroRate { get; init; }

    /// <summary>Whether the server has not reported its settings, so that some endpoints have no result.</summary>
    public bool LacksSettings { get; init; }

    /// <summary>Why the server accepts writes from none of this command's addresses. Null if it accepts one.</summary>
    public string? Lockout { get; init; }

    /// <summary>The time since the first attempt with this server and this leader.</summary>
    public TimeSpan Duration { get; init; }

    public bool CanRecover => Writes.Any(static write => write.CanRecover);
}
