using System.Diagnostics;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Fakes;

namespace ConsulPets.Engine.Tests.Manifests;

/// <summary>
/// Runs the script of the probe against responses that a real server gives only for moments, or only in Consul
/// Enterprise.
/// </summary>
public sealed class ReadinessProbeTests
{
    private const string Leader = "\"10.0.0.9:8300\"";
    private const string Voter = "{Suffrage:Voter ID:me Address:10.0.0.1:8300}";
    private const string Nonvoter = "{Suffrage:Nonvoter ID:me Address:10.0.0.1:8300}";

    [LinuxTheory]
    [InlineData(Leader, Voter, "", "1.22.7", "Follower", "")]
    [InlineData("\"\"", Voter, "", "1.22.7", "Candidate", "no leader is known")]
    [InlineData(Leader, Nonvoter, "", "1.22.7", "Follower", "the server does not vote")]
    [InlineData(
        Leader,
        "{Suffrage:Voter ID:me Address:10.0.0.11:8300}",
        "",
        "1.22.7",
        "Follower",
        "the server does not vote"
    )]
    [InlineData(
        Leader,
        "{Suffrage:Voter ID:other Address:10.0.0.1:8300}",
        "",
        "1.22.7",
        "Follower",
        "the server does not vote"
    )]
    [InlineData(Leader, "{Suffrage:Voter ID:me Address:10.0.0.11:8300}", "", "1.22.7", "Leader", "")]
    [InlineData(Leader, Nonvoter, "\"ReadReplica\":true,", "1.22.7+ent", "Follower", "")]
    [InlineData(Leader, Nonvoter, "\"NodeMeta\":{\"zone\":\"a\"},", "1.22.7+ent", "Follower", "")]
    [InlineData(Leader, Nonvoter, "\"NodeMeta\":{},", "1.22.7+ent", "Follower", "the server does not vote")]
    [InlineData(Leader, Nonvoter, "\"NodeMeta\":{\"zone\":\"a\"},", "1.22.7", "Follower", "the server does not vote")]
    public async Task Server_is_ready_if_it_votes_or_is_not_meant_to(
        string leader,
        string peer,
        string settings,
        string build,
        string state,
        string problem
    )
    {
        string self =
            $$"""{"DebugConfig":{"NodeID":"me",{{settings}}"RPCAdvertiseAddr":"tcp://10.0.0.1:8300"},"Member":{"build":"{{build}}:abc"},"""
            + $$""" "Stats":{"latest_configuration":"[{Suffrage:Voter ID:x Address:10.0.0.9:8300} {{peer}}]","state":"{{state}}"} }""";

        Assert.Equal(problem, await ProbeAsync(leader, 200, self));
    }

    [LinuxFact]
    public async Task Server_that_denies_the_request_is_ready_with_a_leader() =>
        Assert.Empty(await ProbeAsync(Leader, 403, "Permission denied"));

    private static async Task<string> ProbeAsync(string leader, int status, string self)
    {
        await using FakeApiServer agent = await FakeApiServer.StartAsync(
            new FakeApiServerOptions { PlainHttp = true, Token = null }
        );
        agent.On("GET", "/v1/status/leader", 200, leader);
        agent.On("GET", "/v1/agent/self", status, self);
        string secrets = Path.Combine(agent.Folder, "secrets.json");
        await File.WriteAllTextAsync(
            secrets,
            """{"acl":{"tokens":{"agent_master":"recovery","master":"management"}}}"""
        );
        JsonArray command = ReadinessProbe.Create(new ConsulPort("http", agent.Address.Port))["exec"]![
            "command"
        ]!.AsArray();
        string script = $"{command[2]}".Replace("/consul/secrets/secrets.json", secrets, StringComparison.Ordinal);

        using Process probe = Process.Start(
            new ProcessStartInfo($"{command[0]}", [$"{command[1]}", script])
            {
                RedirectStandardOutput = true,
                Environment = { ["no_proxy"] = "*" },
            }
        )!;
        string output = (await probe.StandardOutput.ReadToEndAsync()).Trim();
        await probe.WaitForExitAsync();

        Assert.Equal(output.Length == 0, probe.ExitCode == 0);
        Assert.All(agent.Requests, static request => Assert.Equal("recovery", request.Headers["x-consul-token"]));
        return output;
    }
}
