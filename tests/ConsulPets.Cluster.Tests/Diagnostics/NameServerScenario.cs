using System.Management.Automation;

namespace ConsulPets.Cluster.Tests.Diagnostics;

public sealed class NameServerScenario
{
    // hashicorp/consul-helm#620. A server finds its own name in /etc/hosts, joins itself, and does not try again.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Name_server_that_does_not_answer_is_named_before_and_after_a_repair(ClusterKind cluster)
    {
        const string Cause = "name server 127.0.0.1 ";
        using var set = new BrokenSet(TestCluster.Get(cluster), "silent", parameters: null);
        IEnumerable<string> joins = set.Servers.Select(static pod =>
            $"-retry-join={pod}.consul.$(NS).svc.cluster.local"
        );
        set.Apply(
            new PlainSet
            {
                Arguments = string.Join(", ", joins),

                // The official images use the resolver of Go, whose errors name the server.
                Variables = "{ name: GODEBUG, value: netdns=go }",
                Pod = "dnsPolicy: None\ndnsConfig: { nameservers: [127.0.0.1] }",
            }
        );

        PSObject finding = set.WaitForCause("JoinFails", "name-server-down");

        Assert.Contains(Cause, finding.Text("Detail"), StringComparison.Ordinal);
        Assert.Matches(
            $"does not remove the cause.*{Cause}",
            set.Shell.Show($"{finding.Text("Fix")} 6>&1 | % ToString")
        );
        set.WaitAndWriteKey();
        set.AssertColdStart(Cause);

        set.Ns.Api.KillPods(set.Servers);

        Assert.Contains(
            Cause,
            set.WaitForCause("JoinFails", "name-server-down").Text("Detail"),
            StringComparison.Ordinal
        );
    }
}
