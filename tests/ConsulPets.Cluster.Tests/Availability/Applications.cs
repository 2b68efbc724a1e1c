using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Clients of the set "consul" that record their calls for <see cref="HistoryChecker"/>. Three increment a counter, two
/// compete for a lock, and one holds another lock all the time. Each request goes to a random one of the first three
/// servers.
/// </summary>
public sealed class Applications : IDisposable
{
    // A node without an agent and without checks, which does not depend on any server.
    private const string OwnNode = "application";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly TestNamespace ns;
    private readonly TimeSpan pause;
    private readonly string readMode;
    private readonly string session;
    private readonly string prefix = $"kv/{Guid.NewGuid():n}";
    private readonly Stopwatch clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<ClientCall> history = new();
    private readonly CancellationTokenSource ending = new();
    private readonly Task[] clients;

    /// <param name="ns">The namespace.</param>
    /// <param name="readMode">The consistency mode for reads of the counter.</param>
    /// <param name="sessionServer">
    /// The server whose node the sessions belong to, as if they were created through it without a node.
    /// </param>
    /// <param name="pause">The milliseconds between the calls of one client.</param>
    public Applications(TestNamespace ns, string readMode = "consistent", string? sessionServer = null, int pause = 300)
    {
        this.pause = TimeSpan.FromMilliseconds(pause);
        this.ns = ns;
        this.readMode = readMode;
        session = sessionServer is null
            ? $$"""{"TTL":"{{HistoryChecker.SessionTtl}}s","Node":"{{OwnNode}}","NodeChecks":[]}"""
            : $$"""{"TTL":"{{HistoryChecker.SessionTtl}}s","Node":"{{sessionServer}}"}""";
        ns.Api.PutConsul("consul-0", "catalog/register", $$"""{"Node":"{{OwnNode}}","Address":"192.0.2.1"}""");
        ns.Api.PutConsul("consul-0", $"{prefix}/counter", "0");
        Action[] work =
        [
            Increment,
            Increment,
            Increment,
            () => Hold("shared", 5),
            () => Hold("shared", 5),
            () => Hold("kept", int.MaxValue),
        ];
        clients =
        [
            .. work.Select(client =>
                Task.Factory.StartNew(
                    () => Repeat(client),
                    default,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
            ),
        ];
        WaitForProgress();
    }

    public Violation[] Violations => HistoryChecker.Check(history.ToArray());

    /// <summary>
    /// Waits until the clients work again, stops them, asserts that their history is valid, and returns a summary.
    /// </summary>
    public string AssertValid()
    {
        WaitForProgress();
        End();
        Wait.Until(() => Read("consistent") is not null, "the counter cannot be read");
        Assert.True(Violations is [], string.Join('\n', Violations.Take(10)));
        return $"{Count(CallKind.Increment)} increments, {Count(CallKind.Read)} reads, "
            + $"{Count(CallKind.Acquire)} acquired locks, {Count(CallKind.Renew)} renewals, "
            + $"{history.Count(static call => call.Outcome == CallOutcome.Unknown)} unknown outcomes, no violation";

        int Count(CallKind kind) => history.Count(call => call.Kind == kind && call.Outcome == CallOutcome.Done);
    }

    public void Dispose()
    {
        End();
        ending.Dispose();
    }

    private double Now => clock.Elapsed.TotalSeconds;

    private void End()
    {
        ending.Cancel();
        Task.WaitAll(clients);
    }

    // Without this, clients that never succeed would have a valid history.
    private void WaitForProgress()
    {
        double start = Now;
        (CallKind, string)[] expected =
        [
            (CallKind.Increment, string.Empty),
            (CallKind.Renew, "shared"),
            (CallKind.Renew, "kept"),
        ];
        IEnumerable<(CallKind, string)> missing = expected.Except(
            history
                .Where(call => call.Start > start && call.Outcome == CallOutcome.Done)
                .Select(static call => (call.Kind, call.Lock))
        );
        Wait.Until(() => !missing.Any(), () => $"no client succeeds with {string.Join(", ", missing)}");
    }

    private bool Continues() => !ending.Token.WaitHandle.WaitOne(pause);

    private void Repeat(Action client)
    {
        while (Continues())
        {
            client();
        }
    }

    private void Increment()
    {
        if (Read(readMode) is (var value, var index))
        {
            Record(CallKind.Increment, () => Put($"{prefix}/counter?cas={index}", $"{value + 1}"), value + 1);
        }
    }

    private (int Value, long Index)? Read(string mode)
    {
        double start = Now;
        (int Value, long Index)? found = Ask(HttpMethod.Get, $"{prefix}/counter?{mode}") is { } entries
            ? (
                int.Parse(
                    Encoding.UTF8.GetString(entries[0].At("Value").GetBytesFromBase64()),
                    CultureInfo.InvariantCulture
                ),
                entries[0].At("ModifyIndex").GetInt64()
            )
            : null;
        history.Enqueue(
            new(CallKind.Read, found is null ? CallOutcome.Unknown : CallOutcome.Done, start, Now, found?.Value ?? 0)
        );
        return found;
    }

    // Each turn has a new session, so that a late request of an earlier turn has no effect.
    private void Hold(string name, int renewals)
    {
        if (Ask(HttpMethod.Put, "session/create", session)?.At("ID").GetString() is not { } id)
        {
            return;
        }

        string key = $"{prefix}/{name}";
        CallOutcome outcome = CallOutcome.Refused;
        while (outcome != CallOutcome.Done && Continues())
        {
            outcome = IsRenewed() ? Call(CallKind.Acquire, () => Put($"{key}?acquire={id}")) : CallOutcome.Unknown;
        }

        for (int count = 0; count < renewals && outcome != CallOutcome.Refused && Continues(); count++)
        {
            outcome = Call(CallKind.Renew, Renew);
        }

        do
        {
            outcome = Call(CallKind.Release, () => Put($"{key}?release={id}"));
        } while (outcome == CallOutcome.Unknown && Continues());
        Put($"session/destroy/{id}");

        CallOutcome Call(CallKind kind, Func<CallOutcome> request) => Record(kind, request, name: name, id: id);

        bool IsRenewed() => Ask(HttpMethod.Put, $"session/renew/{id}") is not null;

        CallOutcome Renew() =>
            (IsRenewed(), Ask(HttpMethod.Get, $"{key}?consistent")) switch
            {
                (_, { } entries)
                    when !entries[0].TryGetProperty("Session", out JsonElement holder) || holder.GetString() != id =>
                    CallOutcome.Refused,
                (true, not null) => CallOutcome.Done,
                _ => CallOutcome.Unknown,
            };
    }

    private CallOutcome Record(
        CallKind kind,
        Func<CallOutcome> request,
        int value = 0,
        string name = "",
        string id = ""
    )
    {
        double start = Now;
        CallOutcome outcome = request();
        history.Enqueue(new(kind, outcome, start, Now, value, name, id));
        return outcome;
    }

    private CallOutcome Put(string path, string? body = null) =>
        Ask(HttpMethod.Put, path, body)?.ValueKind switch
        {
            JsonValueKind.True => CallOutcome.Done,
            JsonValueKind.False => CallOutcome.Refused,
            _ => CallOutcome.Unknown,
        };

    private JsonElement? Ask(HttpMethod method, string path, string? body = null) =>
        ns.Api.TryAskConsul(method, $"consul-{Random.Shared.Next(3)}", path, Timeout, body);
}
