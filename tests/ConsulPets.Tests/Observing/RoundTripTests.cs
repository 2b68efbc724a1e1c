using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Observing;

/// <summary>A repeated command sends its requests at once, and its results are still new.</summary>
public sealed class RoundTripTests : FakeShellTest
{
    private const string Put = "Invoke-ConsulApi kv/a consul @kube -Method Put -Body 1";

    private string[] Keys =>
        [
            .. Server
                .Requests.Where(static request => request.Path.EndsWith("/kv/a", StringComparison.Ordinal))
                .Select(static request => request.Path.Split(':')[1]),
        ];

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Set.Change(static set =>
            set["metadata"]!["annotations"] = new JsonObject { ["consulpets.io/token-secret"] = "token" }
        );
        Set.PutSecret("token", "token", "first");
        Server.On("*", ".*/v1/kv/a", call => Set.DeadPods.Contains(call.Request.Path.Split(':')[1])
                ? call.StatusAsync(
                    503,
                    "ServiceUnavailable",
                    "error trying to reach service: dial tcp 10.244.1.10:8500: connect: connection refused"
                )
            : call.Request.Headers.GetValueOrDefault("x-consul-token") is not { } token || token == Revoked
                ? call.TextAsync(403, "ACL not found")
            : call.AnswerAsync(200, $"\"{token}\""));
    }

    private string? Revoked { get; set; }

    // The server holds all responses until it has all requests. So no request has waited for a response.
    [Theory]
    [InlineData("Invoke-ConsulApi kv/a consul @kube")]
    [InlineData("Invoke-ConsulApi kv/a @kube")]
    [InlineData("Connect-ConsulPetSet consul @kube", "Invoke-ConsulApi kv/a")]
    [InlineData("Get-ConsulPet -PetSet consul @kube")]
    [InlineData("Get-ConsulMember -PetSet consul @kube")]
    [InlineData("Get-ConsulPetSet consul @kube")]
    [InlineData("Test-ConsulPetSet consul @kube")]
    public async Task Repeated_command_needs_one_round_trip(params string[] commands)
    {
        Array.ForEach(commands[..^1], command => Shell.Ok(command));
        int start = Server.Requests.Count;
        int results = Shell.Ok(commands[^1]).Output.Count;
        string[] first = Since(start);

        var gate = new TaskCompletionSource();
        Server.Delay("GET", ".*", gate.Task);
        start = Server.Requests.Count;
        Task<ShellResult> repeated = Task.Run(() => Shell.Ok(commands[^1]));
        await Task.WhenAll(
            first
                .GroupBy(static request => request)
                .Select(same =>
                    Server.WaitForRequestsAsync(
                        request => $"{request}" == same.Key,
                        Server.Requests.Take(start).Count(request => $"{request}" == same.Key) + same.Count()
                    )
                )
        );
        gate.SetResult();
        Assert.Equal(results, (await repeated).Output.Count);

        string[] Since(int index) =>
            [
                .. Server
                    .Requests.Skip(index)
                    .Select(static request => $"{request}")
                    .Where(static request => !request.Contains("status/leader", StringComparison.Ordinal)),
            ];
    }

    [Fact]
    public void Repeated_write_is_one_request()
    {
        Shell.Ok(Put);
        int start = Server.Requests.Count;
        Shell.Ok(Put);
        Assert.Equal("PUT", Assert.Single(Server.Requests.Skip(start)).Method);
    }

    [Fact]
    public void Repeated_command_shows_what_has_changed()
    {
        Shell.Ok("Get-ConsulPet -PetSet consul @kube");
        Set.SetReady("consul-0", isReady: false);
        Set.Consul.Leader = FakePetSet.IdOf("consul-2");
        ShellResult pets = Shell.Ok("Get-ConsulPet -PetSet consul @kube");
        Assert.Equal((false, "Leader"), ((bool)pets[0].Ready, (string)pets[2].RaftRole));
    }

    [Fact]
    public void Read_notices_a_set_that_was_deleted_and_created_again()
    {
        const string Get = "Invoke-ConsulApi kv/a consul @kube";
        Shell.Ok(Get);
        JsonObject set = Set.Workload;
        Set.Cluster.Remove("default", "statefulsets", "consul");
        Assert.Equal("PetSetNotFound", Shell.Run(Get).ErrorId);

        Set.Cluster.Put("statefulsets", set);
        Set.Cluster.Remove("default", "pods", "consul-0");
        Set.PutSecret("token", "token", "second");
        Assert.Equal("second", Shell.Ok(Get).Output[0].ToString());
    }

    [Fact]
    public void Write_follows_a_changed_kubeconfig()
    {
        Shell.Ok(Put);
        File.WriteAllText(Server.KubeConfig, "kind: Config");
        File.SetLastWriteTimeUtc(Server.KubeConfig, DateTime.UtcNow.AddMinutes(1));
        Assert.NotNull(Shell.Run(Put).ErrorId);
        Assert.Single(Keys);
    }

    [Fact]
    public void Read_uses_a_new_token_at_once()
    {
        Assert.Equal("first", Shell.Ok("Invoke-ConsulApi kv/a consul @kube").Output[0].ToString());
        Set.PutSecret("token", "token", "second");
        Assert.Equal("second", Shell.Ok("Invoke-ConsulApi kv/a consul @kube").Output[0].ToString());
    }

    [Fact]
    public void Write_with_a_revoked_token_uses_the_new_one()
    {
        Shell.Ok(Put);
        Revoked = "first";
        Set.PutSecret("token", "token", "second");
        Assert.Equal("second", Shell.Ok(Put).Output[0].ToString());
    }

    [Fact]
    public void Denied_write_is_not_repeated_with_the_same_token()
    {
        Shell.Ok(Put);
        Revoked = "first";
        Assert.Equal("ConsulPermissionDenied", Shell.Run(Put).ErrorId);
        Assert.Equal(2, Keys.Length);
    }

    [Fact]
    public void Write_that_reached_no_server_goes_to_another()
    {
        Shell.Ok(Put);
        Set.DeadPods.Add(Keys[0]);
        Shell.Ok(Put);
        Assert.NotEqual(Keys[0], Keys[^1]);
    }

    [Fact]
    public void Write_with_an_unknown_result_is_not_repeated()
    {
        Shell.Ok(Put);
        Server.FailNext(
            1,
            "PUT",
            ".*",
            503,
            KubernetesStatus.Create(503, "ServiceUnavailable", "error trying to reach service: EOF").ToJsonString()
        );
        Assert.Equal("PodUnreachable", Shell.Run(Put).ErrorId);
        Assert.Equal(2, Keys.Length);
    }

    [Fact]
    public void Repeated_write_still_obeys_WhatIf()
    {
        Shell.Ok(Put);
        Shell.Ok($"{Put} -WhatIf");
        Assert.Single(Keys);
    }

    [Fact]
    public void Servers_that_are_not_reached_are_unknown_and_not_without_a_leader()
    {
        Shell.Host.Clock = TestClock.Skipping();
        Set.DeadPods.UnionWith(["consul-0", "consul-1", "consul-2"]);
        ShellResult pets = Shell.Ok("Get-ConsulPet -PetSet consul @kube");
        Assert.Equal("Unknown", (string)pets[0].MemberStatus);
        Assert.Contains("connection refused", Assert.Single(pets.Warnings), StringComparison.Ordinal);
        Assert.Equal("ConsulUnreachable", Shell.Run($"Save-ConsulSnapshot consul '{Server.Folder}' @kube").ErrorId);
    }
}
