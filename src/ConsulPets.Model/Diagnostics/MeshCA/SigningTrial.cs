namespace ConsulPets.Diagnostics;

/// <summary>
/// The requests for a new certificate, a few seconds apart. The CA is healthy if one of them is signed. Each error is a
/// fault of the CA, unless <see cref="Excuses"/> has it.
/// </summary>
internal sealed record SigningTrial(IReadOnlyList<SigningAttempt> Attempts)
{
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);

    // The time limit of an error: a new leader needs a few seconds to start the CA.
    private const int MaxErrors = 4;

    // Each of them takes ten seconds.
    private const int MaxTimeouts = 2;

    // With these errors, the request has not reached the CA. If they last, the result says that the CA was not tried.
    private static readonly (string Error, string Reason)[] Excuses =
    [
        ("Rate limit reached", "the CA is at its rate limit"),
        ("rate limit exceeded", "Consul is throttling requests"),
        ("too many concurrent connections", "Consul is throttling requests"),
        ("No cluster leader", "the servers are electing a leader"),
        ("leadership lost", "the servers are electing a leader"),
        ("node is not the leader", "the servers are electing a leader"),
        ("Connect must be enabled", "the service mesh is off"),
        // After the restore of another cluster's snapshot. The check 'Mesh' reports it if there are proxies.
        ("from a different trust domain", "the server still uses an earlier trust domain"),
    ];

    /// <summary>Only read if the CA has a fault.</summary>
    public MeshCASettings? Settings { get; init; }

    public bool IsSigned => Attempts is [.., { Result: SigningResult.Signed }];

    /// <summary>The attempt that shows a lasting fault. Null if there is none.</summary>
    public SigningAttempt? Fault
    {
        get
        {
            SigningAttempt[] faults = [.. Attempts.Where(static attempt => FindExcuse(attempt) is null)];
            int timeouts = faults.Count(static attempt => attempt.Result == SigningResult.TimedOut);
            bool isLasting = faults.Length >= MaxErrors || timeouts >= MaxTimeouts;
            return isLasting && !IsSigned ? faults[^1] : null;
        }
    }

    /// <summary>Whether another request would add nothing.</summary>
    public bool IsComplete =>
        Attempts is [.., { Result: SigningResult.Signed or SigningResult.Denied }]
        || Fault is not null
        || Attempts.Count(static attempt => FindExcuse(attempt) is not null) >= MaxErrors;

    /// <summary>Why the trial shows neither a certificate nor a fault.</summary>
    public string Obstacle =>
        Attempts.Select(FindExcuse).LastOrDefault(static reason => reason is not null) ?? "no server is ready";

    private static string? FindExcuse(SigningAttempt attempt)
    {
        if (attempt.Result is SigningResult.Denied or SigningResult.NotAsked)
        {
            return attempt.Message;
        }

        return Array.Find(Excuses, row => attempt.Message.Contains(row.Error, StringComparison.Ordinal)).Reason;
    }
}
