using System.Globalization;
using System.IO.Compression;
using System.Management.Automation;
using System.Text.Json;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// One server really drops a write, because a named pipe as its PID file holds it in the middle of one start.
/// </summary>
public sealed class DifferentDataScenario(ITestOutputHelper output)
{
    private const string Folder = "/consul/data/raft";
    private const int Keys = 100_000;

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Missing_intention_is_found_among_many_keys_and_the_advice_brings_it_back(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "differ");
        using Shell shell = ns.Shell();
        shell.Bootstrap(
            "consul",
            ShortTimersWithoutLeaving.Replace("leave_on_terminate", $"pid_file = '{Folder}/pid'; leave_on_terminate")
                + $" {BrokenStartGuardParameter}"
        );
        var data = new UserData(ns);
        foreach (int[] keys in Enumerable.Range(0, Keys).Chunk(128))
        {
            ns.Api.PutConsul(
                "consul-0",
                "txn",
                $"[{string.Join(',', keys.Select(static key => $$"""{"KV":{"Verb":"set","Key":"many/{{key}}"} }"""))}]"
            );
        }

        foreach ((string service, string cure) in new[] { ("db", "Restart-ConsulPet"), ("shop", "Reset-ConsulPet") })
        {
            string server = shell.LastFollower();
            DropIntention(ns, shell, server, service);
            if (cure == "Reset-ConsulPet")
            {
                TakeSnapshot(ns, server);
            }

            PSObject check = shell.One("Test-ConsulPetSet consul @kube -Deep | Where-Object Name -eq Data");
            output.WriteLine($"{check.Text("Detail")} {check.Text("Fix")}");
            Assert.Equal("Failed", check.Text("Result"));
            Assert.StartsWith(
                $"{server} lacks the current version of service-intentions '{service}'. ",
                check.Text("Detail"),
                StringComparison.Ordinal
            );
            Assert.StartsWith($"{cure} {server} ", check.Text("Fix"), StringComparison.Ordinal);

            Assert.Equal("ServerDataDiffers", shell.Run($"Move-ConsulLeader consul @kube -To {server}").ErrorId);
            Assert.NotEqual(server, shell.One("Move-ConsulLeader consul @kube -PassThru").Text("Name"));

            shell.Ok($"{check.Text("Fix")} -Confirm:$false");
            output.WriteLine(SameDataScenario.AssertSameData(shell));
            Assert.NotNull(ns.Api.FindConsul(server, $"config/service-intentions/{service}?stale"));
        }

        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Plain_check_finds_a_missing_intention_and_copies_come_from_a_complete_server(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "incomplete");
        using Shell shell = ns.Shell();
        shell.Bootstrap(
            "consul",
            ShortTimersWithoutLeaving.Replace("leave_on_terminate", $"pid_file = '{Folder}/pid'; leave_on_terminate")
                + $" -Secure {BrokenStartGuardParameter}"
        );
        Assert.Equal("Passed", shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Data").Text("Result"));
        string server = shell.LastFollower();
        DropIntention(ns, shell, server, "db");
        string id = shell.One($"Get-ConsulRaftPeer consul @kube | Where-Object Pod -eq {server}").Text("NodeId");
        ns.Api.PostConsul(shell.Leader(), $"operator/raft/transfer-leader?id={id}", string.Empty);
        Assert.Equal(server, shell.WaitUntilStable().Text("Leader"));

        Assert.False(shell.PassesQuietly());
        Assert.Empty(ns.Api.GetConsul(server, "config/service-intentions").EnumerateArray());
        string[] sources =
        [
            "Get-ConsulPetSet consul @kube",
            "Enable-ConsulBackup consul @kube -StorageSize 1Gi -RunNow",
        ];
        Assert.All(sources.Index(), source =>
        {
            string path = $"{ns.Folder}/{source.Index}.snap";
            shell.Ok($"{source.Item} | Save-ConsulSnapshot -Path '{path}'");
            using var records = new StreamReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
            Assert.Contains("service-intentions", records.ReadToEnd(), StringComparison.Ordinal);
        });
    }

    // Raft refuses a snapshot until a write follows the last change of its members.
    internal static void TakeSnapshot(TestNamespace ns, string server)
    {
        UserData.CurrentServers(ns);
        Assert.Equal(200, ns.Api.ConsulStatus(server, "snapshot?stale", ns.Api.ConsulToken("consul") ?? string.Empty));
    }

    private static void DropIntention(TestNamespace ns, Shell shell, string server, string service)
    {
        // The intention is then the only entry that the server applies again.
        TakeSnapshot(ns, server);
        string leader = shell.Leader();
        ns.Api.PutConsul(
            leader,
            "config",
            $$"""{"Kind":"service-intentions","Name":"{{service}}","Sources":[{"Name":"web","Action":"deny"}]}"""
        );

        // Consul cannot delete the pipe when it stops, because the folder is read-only.
        ns.Api.Run(server, "sh", "-c", $"rm {Folder}/pid && mkfifo {Folder}/pid && chmod 555 {Folder}");
        Dictionary<string, string> uids = ns.Api.PodUids();
        ns.Api.Delete("pods", server);
        Wait.Until(
            () => ns.Api.PodUids().GetValueOrDefault(server, uids[server]) != uids[server],
            "the Pod is not created again"
        );

        // A server learns with the second write that the first one is committed.
        for (int write = 0; write < 2; write++)
        {
            ns.Api.PutKey(leader, "mark", $"{Guid.NewGuid()}");
            long index = ns.Api.GetConsul(leader, "kv/mark")[0].At("ModifyIndex").GetInt64();
            Wait.Until(() => LastIndex() >= index, $"the leader does not reach {server} during its start");
        }

        ns.Api.Run(server, "sh", "-c", $"chmod 755 {Folder} && timeout 30 cat {Folder}/pid");
        shell.WaitUntilStable();

        long LastIndex() =>
            ns
                .Api.GetConsul(leader, "operator/autopilot/state")
                .At("Servers")
                .EnumerateObject()
                .Where(serverState => serverState.Value.At("Name").GetString() == server)
                .Sum(static serverState => serverState.Value.At("LastIndex").GetInt64());
    }
}

/// <summary>Healthy servers pass the check 'Data', whatever clients do.</summary>
public sealed class SameDataScenario(ITestOutputHelper output)
{
    private static readonly int Runs = int.Parse(
        Environment.GetEnvironmentVariable("CONSULPETS_TEST_COMPARISONS") ?? "3",
        CultureInfo.InvariantCulture
    );

    [Scenario(ClusterKind.Sandbox)]
    public async Task Constant_writes_and_changing_health_checks_raise_no_alarm(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "same");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        var data = new UserData(ns);

        // One server loads a snapshot, and the others have applied the log.
        shell.Ok("Restart-ConsulPetSet consul @kube");
        DifferentDataScenario.TakeSnapshot(ns, "consul-0");
        shell.Ok("Restart-ConsulPet consul-0 @kube -Wait");
        output.WriteLine(AssertSameData(shell));

        using var ending = new CancellationTokenSource();
        Task<int>[] writers =
        [
            .. Enumerable
                .Range(0, 3)
                .Select(server =>
                    Task.Factory.StartNew(
                        () => Write(ns, $"consul-{server}", ending.Token),
                        default,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
                ),
        ];
        try
        {
            for (int run = 0; run < Runs; run++)
            {
                output.WriteLine(AssertSameData(shell));
            }
        }
        finally
        {
            await ending.CancelAsync();
            output.WriteLine($"{(await Task.WhenAll(writers)).Sum()} writes");
        }

        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Only_server_passes(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "sameone");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", "-Replicas 1");
        AssertSameData(shell);
    }

    internal static string AssertSameData(Shell shell, string set = "consul")
    {
        PSObject check = shell.One($"Test-ConsulPetSet {set} @kube -Deep | Where-Object Name -eq Data");
        Assert.True(check.Text("Result") == "Passed", check.Text("Detail"));
        return check.Text("Detail");
    }

    // It adds items, rewrites a few all the time, and creates and deletes others. Returns the number of writes.
    private static int Write(TestNamespace ns, string server, CancellationToken ending)
    {
        int writes = 0;
        for (int round = 0; !ending.IsCancellationRequested; round++)
        {
            string status = round % 2 == 0 ? "passing" : "critical";
            string check =
                $$"""{"CheckID":"alive","Name":"alive","ServiceID":"web","Status":"{{status}}","Output":"{{round}}"}""";
            string service = $$"""{"Service":"web","Port":80,"Tags":["{{round / 3}}"]}""";
            Send(
                HttpMethod.Put,
                "catalog/register",
                $$"""{"Node":"of-{{server}}","Address":"127.0.0.1","Service":{{service}},"Check":{{check}} }"""
            );
            Send(HttpMethod.Put, $"kv/busy/{server}/{round}", "x");
            Send(HttpMethod.Put, "kv/busy/counter", $"{round}");
            Send(
                HttpMethod.Put,
                "config",
                $$"""{"Kind":"service-resolver","Name":"{{server}}","ConnectTimeout":"{{round + 1}}s"}"""
            );
            if (
                Send(HttpMethod.Put, "session/create", """{"Behavior":"delete","LockDelay":"0s","TTL":"10s"}""")
                    ?.At("ID")
                    .GetString() is
                { } session
            )
            {
                Send(HttpMethod.Put, $"kv/busy/lock?acquire={session}", "x");
                Send(HttpMethod.Put, $"session/destroy/{session}", null);
            }

            if (Send(HttpMethod.Put, "acl/token", "{}")?.At("AccessorID").GetString() is { } token)
            {
                Send(HttpMethod.Delete, $"acl/token/{token}", null);
            }
        }

        return writes;

        JsonElement? Send(HttpMethod method, string path, string? body)
        {
            JsonElement? answer = ns.Api.TrySendToConsul(method, server, path, TimeSpan.FromSeconds(10), body);
            writes += answer is null ? 0 : 1;
            return answer;
        }
    }
}
