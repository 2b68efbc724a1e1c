using System.Management.Automation;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Diagnostics;

public sealed class WatchConsulPetSetTests : FakeShellTest
{
    [Fact]
    public void State_has_the_servers_and_who_changed_the_set()
    {
        ShellResult result = Shell.Ok(
            "Move-ConsulLeader consul @kube -To consul-2; Watch-ConsulPetSet consul @kube -For Stable"
        );
        Assert.Single(result.Output);
        Assert.Equal("Leader", (string)result[0].Servers[2].RaftRole);
        Assert.Equal(0, (long)result[0].Servers[0].LogLag);
        Assert.Contains(
            "Completed: Move-ConsulLeader",
            Shell.Show("Watch-ConsulPetSet consul @kube -For Stable"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Servers_of_a_state_are_a_list_that_converts_to_text()
    {
        ShellResult result = Shell.Ok(
            """
            $state = Watch-ConsulPetSet consul @kube -For Stable
            "$($state.Servers.Length) $($state.Servers[1].Name) $($state.Servers.ToString())"
            """
        );

        Assert.Equal("3 consul-1 consul-0; consul-1; consul-2", $"{Assert.Single(result.Output)}");
    }

    [Fact]
    public async Task Only_changes_are_written_and_failed_requests_do_not_end_the_command()
    {
        Shell.Host.Clock = TimeProvider.System;
        Set.Consul.Leader = null;
        Server.FailNext(
            100,
            "GET",
            ".*/events",
            403,
            KubernetesStatus.Create(403, "Forbidden", "forbidden").ToJsonString()
        );
        Server.FailNext(
            1,
            "GET",
            ".*/statefulsets/consul",
            503,
            KubernetesStatus.Create(503, "ServiceUnavailable", "busy").ToJsonString()
        );
        using PowerShell watching = Shell.Create(
            "Watch-ConsulPetSet consul @kube -For Leader | ForEach-Object { $_.NewEvents -join ', ' }"
        );
        Task<PSDataCollection<PSObject>> run = watching.InvokeAsync();
        await Server.WaitForRequestsAsync(
            static request => request.Path.EndsWith("/events", StringComparison.Ordinal),
            2
        );
        Set.Consul.Change(static consul => consul.Leader = consul.Peers[1].NodeId);
        PSDataCollection<PSObject> states = await run;
        Assert.Equal(2, states.Count);
        Assert.Contains("consul-1 is the leader", states[1].ToString(), StringComparison.Ordinal);
        Assert.Single(watching.Streams.Warning);
    }

    [Fact]
    public void Server_without_a_Pod_is_listed_and_a_timeout_is_an_error_only_with_a_condition()
    {
        Shell.Host.Clock = TimeProvider.System;
        Set.RecreatesPods = false;
        Set.Cluster.Remove("default", "pods", "consul-1");
        dynamic state = Shell.Ok("Watch-ConsulPetSet consul @kube | ForEach-Object { $_; break }")[0];
        Assert.Equal(
            ("no Pod", 2, 0),
            ((string)state.Servers[1].Reason, (int)state.HealthyVoters, (int)state.FailureTolerance)
        );
        Shell.Ok("Watch-ConsulPetSet consul @kube -TimeoutSeconds 1");
        Assert.Equal(
            "WaitTimedOut",
            Shell.Run("Watch-ConsulPetSet consul @kube -For Stable -TimeoutSeconds 1").ErrorId
        );
    }
}
