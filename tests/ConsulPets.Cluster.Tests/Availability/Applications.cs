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
    private const string ApplicationNode = "application";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly TestNamespace ns;
    private readonly TimeSpan pause;
    private readonly string readMode;
    private readonly string sessionRequest;
    private readonly string prefix = $"kv/{Guid.NewGuid():n}";
    private readonly Stopwatch clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<ClientCall> history = new();
    private readonly CancellationTokenSource stopSource = new();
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
        sessionRequest = sessionServer is null
            ? $$"""{"TTL":"{{HistoryChecker.SessionTtl}}s","Node":"{{ApplicationNode}}","NodeChecks":[]}"""
            : $$"""{"TTL":"{{HistoryChecker.SessionTtl}}s","Node":"{{sessionServer}}"}""";
        ns.Api.PutConsul("consul-0", "catalog/register", $$"""{"Node":"{{ApplicationNode}}","Address":"192.0.2.1"}""");
        ns.Api.PutConsul("consul-0", $"{prefix}/counter", "0");
        Action[] work =
        [
            Increment,
            Increment,
            Increment,
            () => HoldLock("shared", 5),
            () => HoldLock("shared", 5),
            () => HoldLock("kept", int.MaxValue),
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
        Stop();
        Wait.Until(() => ReadCounter("consistent") is not null, "the counter cannot be read");
        Assert.True(Violations is [], string.Join('\n', Violations.Take(10)));
        return $"{Count(CallKind.Increment)} increments, {Count(CallKind.Read)} reads, "
            + $"{Count(CallKind.Acquire)} acquired locks, {Count(CallKind.Renew)} renewals, "
            + $"{history.Count(static call => call.Outcome == CallOutcome.Unknown)} unknown outcomes, no violation";

        int Count(CallKind kind) => history.Count(call => call.Kind == kind && call.Outcome == CallOutcome.Done);
    }

    public void Dispose()
    {
        Stop();
        stopSource.Dispose();
    }

    private double Now => clock.Elapsed.TotalSeconds;

    private void Stop()
    {
        stopSource.Cancel();
        Task.WaitAll(clients);
    }

    // Without this, clients that never succeed would have a valid history.
    private void WaitForProgress()
    {
        double start = Now;
        (CallKind, string)[] expectedCalls =
        [
            (CallKind.Increment, string.Empty),
            (CallKind.Renew, "shared"),
            (CallKind.Renew, "kept"),
        ];
        IEnumerable<(CallKind, string)> missingCalls = expectedCalls.Except(
            history
                .Where(call => call.Start > start && call.Outcome == CallOutcome.Done)
                .Select(static call => (call.Kind, call.Lock))
        );
        Wait.Until(() => !missingCalls.Any(), () => $"no client succeeds with {string.Join(", ", missingCalls)}");
    }

    private bool WaitForNextCall() => !stopSource.Token.WaitHandle.WaitOne(pause);

    private void Repeat(Action client)
    {
        while (WaitForNextCall())
        {
            client();
        }
    }

    private void Increment()
    {
        if (ReadCounter(readMode) is (var value, var index))
        {
            Record(CallKind.Increment, () => Put($"{prefix}/counter?cas={index}", $"{value + 1}"), value + 1);
        }
    }

    private (int Value, long Index)? ReadCounter(string mode)
    {
        double start = Now;
        if (TrySend(HttpMethod.Get, $"{prefix}/counter?{mode}") is not { } entries)
        {
            history.Enqueue(new ClientCall(CallKind.Read, CallOutcome.Unknown, start, Now));
            return null;
        }

        string text = Encoding.UTF8.GetString(entries[0].At("Value").GetBytesFromBase64());
        int value = int.Parse(text, CultureInfo.InvariantCulture);
        long index = entries[0].At("ModifyIndex").GetInt64();
        history.Enqueue(new ClientCall(CallKind.Read, CallOutcome.Done, start, Now, value));
        return (value, index);
    }

    // Each call creates a new session, so that a late request of an earlier call has no effect.
    private void HoldLock(string name, int renewals)
    {
        if (TrySend(HttpMethod.Put, "session/create", sessionRequest)?.At("ID").GetString() is not { } id)
        {
            return;
        }

        string key = $"{prefix}/{name}";
        CallOutcome outcome = CallOutcome.Refused;
        while (outcome != CallOutcome.Done && WaitForNextCall())
        {
            outcome = TryRenewSession()
                ? Call(CallKind.Acquire, () => Put($"{key}?acquire={id}"))
                : CallOutcome.Unknown;
        }

        for (int count = 0; count < renewals && outcome != CallOutcome.Refused && WaitForNextCall(); count++)
        {
            outcome = Call(CallKind.Renew, Renew);
        }

        do
        {
            outcome = Call(CallKind.Release, () => Put($"{key}?release={id}"));
        } while (outcome == CallOutcome.Unknown && WaitForNextCall());
        Put($"session/destroy/{id}");

        CallOutcome Call(CallKind kind, Func<CallOutcome> request) => Record(kind, request, name: name, id: id);

        bool TryRenewSession() => TrySend(HttpMethod.Put, $"session/renew/{id}") is not null;

        CallOutcome Renew()
        {
            bool isRenewed = TryRenewSession();
            if (TrySend(HttpMethod.Get, $"{key}?consistent") is not { } entries)
            {
                return CallOutcome.Unknown;
            }

            if (!entries[0].TryGetProperty("Session", out JsonElement holder) || holder.GetString() != id)
            {
                return CallOutcome.Refused;
            }

            return isRenewed ? CallOutcome.Done : CallOutcome.Unknown;
        }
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
        TrySend(HttpMethod.Put, path, body)?.ValueKind switch
        {
            JsonValueKind.True => CallOutcome.Done,
            JsonValueKind.False => CallOutcome.Refused,
            _ => CallOutcome.Unknown,
        };

    private JsonElement? TrySend(HttpMethod method, string path, string? body = null) =>
        ns.Api.TrySendToConsul(method, $"consul-{Random.Shared.Next(3)}", path, Timeout, body);
}
