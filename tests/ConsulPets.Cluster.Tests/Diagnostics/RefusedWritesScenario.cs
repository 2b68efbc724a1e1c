using System.Management.Automation;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>The servers write for themselves, so their metrics look well although no application can write.</summary>
public sealed class RefusedWritesScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public void Writes_fails_if_the_rate_limit_refuses_each_write(ClusterKind cluster)
    {
        using BrokenSet set = CreateSet(
            cluster,
            "limits = @{ request_limits = @{ mode = 'enforcing'; write_rate = 0.5 } }"
        );

        PSObject check = CheckWrites(set);

        Assert.Equal("Failed", check.Text("Result"));
        Assert.Contains("write_rate", check.Text("Detail"), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Writes_warns_if_no_application_has_an_allowed_address(ClusterKind cluster)
    {
        using BrokenSet set = CreateSet(cluster, "http_config = @{ allow_write_http_from = @('127.0.0.0/8') }");

        PSObject check = CheckWrites(set);

        Assert.Equal("Warning", check.Text("Result"));
        Assert.Contains("allow_write_http_from", check.Text("Detail"), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Deep_tries_a_write_that_changes_no_key(ClusterKind cluster)
    {
        using BrokenSet set = CreateSet(cluster, "log_level = 'warn'");

        PSObject working = CheckWrites(set, "-Deep");
        Assert.Equal("Passed", working.Text("Result"));
        Assert.Contains("1 server accepted a test write", working.Text("Detail"), StringComparison.Ordinal);
        Assert.Empty(
            set.Ns.Api.Run("consul-0", "curl", "-s", "http://127.0.0.1:8500/v1/kv/consulpets-serving?recurse")
        );

        set.Shell.Ok("Update-ConsulPetSet consul @kube -Force -ServerConfig @{ limits = @{ kv_max_value_size = 1 } }");
        Assert.Equal("Warning", CheckWrites(set).Text("Result"));
        Assert.Equal("Failed", CheckWrites(set, "-Deep").Text("Result"));
    }

    private static BrokenSet CreateSet(ClusterKind cluster, string settings)
    {
        var set = new BrokenSet(TestCluster.Get(cluster), "refused-writes", "-Replicas 1");
        try
        {
            set.Shell.Ok($"Update-ConsulPetSet consul @kube -Force -ServerConfig @{{ {settings} }}");
            return set;
        }
        catch
        {
            set.Dispose();
            throw;
        }
    }

    private static PSObject CheckWrites(BrokenSet set, string parameters = "") =>
        set
            .Shell.Ok($"Test-ConsulPetSet consul @kube {parameters}")
            .Output.Single(static check => check.Text("Name") == "Writes");
}
