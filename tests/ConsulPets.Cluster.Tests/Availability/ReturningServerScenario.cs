using System.Globalization;

namespace ConsulPets.Cluster.Tests;

/// <summary>Client agents can use a returning server as soon as it runs.</summary>
public sealed class ReturningServerScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Server_enters_Raft_at_once_after_a_recent_shrink(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "regrown");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        var data = new UserData(ns);
        var witness = new Witness(ns);
        shell.Ok("Resize-ConsulPetSet consul 1 @kube -Force");

        Assert.Empty(shell.Ok("Resize-ConsulPetSet consul 3 @kube").Warnings);

        Assert.All(["consul-1", "consul-2"], server => AssertEnteredRaftAtOnce(ns, server));
        witness.AssertWorks();
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Resume_joins_the_agents_before_the_second_server_starts(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "early");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);
        var witness = new Witness(ns);
        shell.Ok("Suspend-ConsulPetSet consul @kube");

        string screen = shell.Show("Resume-ConsulPetSet consul @kube -WarningAction Stop");

        DateTimeOffset secondServerJoined = FindLastTime(ns, "EventMemberJoin: consul-1 ");
        Assert.InRange(FindLastTime(ns, $"EventMemberJoin: {witness.Name} "), default, secondServerJoined);
        Assert.All(["consul-1", "consul-2"], server => AssertEnteredRaftAtOnce(ns, server));
        Assert.Contains($"Reconnected these client agents: {witness.Name}", screen, StringComparison.Ordinal);
        witness.AssertWorks();
        data.AssertOnEveryServer();
    }

    // A leader that has ignored a join adds the server up to a minute later.
    private static void AssertEnteredRaftAtOnce(TestNamespace ns, string server)
    {
        string id = ns.Api.GetConsul(server, "agent/self").At("Config.NodeID").GetString()!;
        TimeSpan delay = FindLastTime(ns, $"AddNonvoter server-id={id}") - FindLastTime(ns, $"MemberJoin: {server} ");
        Assert.True(delay < TimeSpan.FromSeconds(10), $"{server} was outside Raft for {delay}");
    }

    private static DateTimeOffset FindLastTime(TestNamespace ns, string text)
    {
        string entry = ns.Api.Log("consul-0").Split('\n').Last(line => line.Contains(text, StringComparison.Ordinal));
        return DateTimeOffset.Parse(entry.TrimStart().Split(' ')[0], CultureInfo.InvariantCulture);
    }
}
