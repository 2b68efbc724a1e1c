using System.Net;

namespace ConsulPets.Cluster.Tests;

/// <summary>A change that ends the writes of applications reaches only one server.</summary>
public sealed class EndedWritesScenario
{
    private const string Update = "Update-ConsulPetSet consul @kube";
    private const string Undo = "Undo-ConsulPetSet consul @kube";
    private const string TinyValues = "-ServerConfig @{ limits = @{ kv_max_value_size = 8; txn_max_req_len = 8 } }";

    [Scenario(ClusterKind.Real, NeedsConsul = "1.15")]
    public void Write_rate_of_zero_is_taken_back_unless_forced(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "write-rate");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);

        AssertStops("write_rate", shell.Run($"{Update} {WriteRate("0")}"));
        Assert.False(ns.HasOperation());
        Assert.Empty(Refusing(ns));

        // Consul rounds the burst down, so this rate lets nothing through either.
        AssertStops("write_rate", shell.Run($"{Update} {WriteRate("0.5")} -Canary"));

        shell.Ok($"{Update} {WriteRate("0")} -Force");
        Assert.False(ns.Api.TryPutKey("consul-0", "a"));
        shell.Ok("Restart-ConsulPetSet consul @kube");
        shell.Ok(Undo);
        Assert.Empty(Refusing(ns));
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsConsul = "1.15")]
    public void Low_write_rate_that_applications_use_up_stops_no_update(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "low-rate");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        using var writer = new SteadyWriter(ns, "consul-0", "consul-1", "consul-2");

        shell.Ok($"{Update} {WriteRate("1")}");
        shell.Ok($"{Update} -ServerConfig @{{ log_level = 'warn' }}");
        AssertStops("write_rate", shell.Run($"{Update} {WriteRate("0")}"));
    }

    [Scenario(ClusterKind.Real)]
    public void Tiny_size_limit_stops_at_the_first_new_Pod_also_in_the_next_run(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "tiny");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);

        AssertStops("status 413", shell.Run($"{Update} {TinyValues} -ReplacePods"));
        AssertStops("status 413", shell.Run(Update));

        Assert.Single(Refusing(ns));
        shell.Ok(Undo);
        Assert.Empty(Refusing(ns));
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real)]
    public void Only_server_is_judged_with_a_token_that_cannot_write_keys(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "denied");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1 -Acl");
        const string Rules =
            """operator = "write" agent_prefix "" { policy = "write" } node_prefix "" { policy = "read" }""";
        shell.Set("token", new NetworkCredential(string.Empty, ns.CreateAclToken("no-keys", Rules)).SecurePassword);
        const string Limited = $"{Update} -Token $token";
        const string Block = "-ServerConfig @{ http_config = @{ block_endpoints = '/v1/txn', '/v1/session' } }";

        Assert.Empty(shell.Ok($"{Limited} -ServerConfig @{{ log_level = 'warn' }}").Warnings);
        AssertStops("/v1/txn, /v1/session/create", shell.Run($"{Limited} {Block}"));
        shell.Ok($"{Limited} {Block} -Force");
        shell.Ok($"{Limited} -ServerConfig @{{ log_level = 'info' }}");
        AssertStops("status 413", shell.Run($"{Limited} {TinyValues}"));
    }

    [Scenario(ClusterKind.Real)]
    public void Trial_changes_no_key_and_previews_send_none(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "trial");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1 -ServerConfig @{ log_level = 'debug' }");
        ns.Api.PutKey("consul-0", "a");
        const string Change = $"{Update} -ServerConfig @{{ node_meta = @{{ team = 'a' }} }}";
        const string Index = "(Invoke-ConsulApi 'kv/?keys' consul @kube -FullResponse).Headers['X-Consul-Index']";
        const string Trial = "method=PUT url=\"?/v1/kv/consulpets";
        string before = $"{shell.One(Index)}";

        shell.Ok($"{Change} -WhatIf; Test-ConsulPetSet consul @kube");
        Assert.DoesNotMatch(Trial, ns.Api.Log("consul-0"));
        shell.Ok(Change);

        Assert.Matches(Trial, ns.Api.Log("consul-0"));
        Assert.Equal(["a"], ns.Api.Keys("consul-0", string.Empty));
        Assert.Equal(before, $"{shell.One(Index)}");
    }

    private static string WriteRate(string rate) =>
        $"-ServerConfig @{{ limits = @{{ request_limits = @{{ mode = 'enforcing'; write_rate = {rate} }} }} }}";

    private static string[] Refusing(TestNamespace ns)
    {
        string[] servers = ["consul-0", "consul-1", "consul-2"];
        return [.. servers.Where(server => !ns.Api.TryPutKey(server, "a", "an ordinary value"))];
    }

    private static void AssertStops(string cause, ShellResult result)
    {
        Assert.Contains(cause, string.Concat(result.Errors), StringComparison.Ordinal);
        Assert.Equal("ServerNotServing", result.ErrorId);
    }
}
