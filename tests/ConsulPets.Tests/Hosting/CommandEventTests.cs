using System.Management.Automation;
using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Hosting;

/// <summary>The Kubernetes Events of commands that change a set.</summary>
public sealed class CommandEventTests : FakeShellTest
{
    private const string Restart = "Restart-ConsulPet consul-1 @kube -Confirm:$false";

    private JsonNode[] Events =>
        [
            .. Server
                .Requests.Where(static request => request.IsEvent)
                .Select(static request => JsonNode.Parse(request.Body)!),
        ];

    [Theory]
    [InlineData(
        "New-ConsulPetSet other -ServerConfig @{ node_meta = @{ a = 'private' } }",
        "New-ConsulPetSet -ServerConfig ..."
    )]
    [InlineData("Restart-ConsulPet consul-1", "Restart-ConsulPet consul-1")]
    [InlineData("Remove-ConsulPetSet consul -PurgeVolumes", "Remove-ConsulPetSet -PurgeVolumes")]
    [InlineData("Set-ConsulAutopilot consul -MinQuorum 3", "Set-ConsulAutopilot -MinQuorum 3")]
    [InlineData("Move-ConsulLeader consul -To consul-2", "Move-ConsulLeader -To consul-2")]
    public void Change_has_two_Events_and_WhatIf_has_none(string command, string recorded)
    {
        Shell.Ok($"{command} @kube -WhatIf");
        Assert.Empty(Events);
        Shell.Ok($"{command} @kube -Confirm:$false");
        string text = $"{recorded} ({Environment.UserName}@{Environment.MachineName})";
        Assert.Equal(
            [$"Started: {text}", $"Completed: {text}"],
            Events.Select(static item => (string)item["message"]!)
        );
        Assert.All(Events, static item => Assert.NotEmpty((string)item["involvedObject"]!["uid"]!));
    }

    [Fact]
    public void Events_of_a_replaced_set_have_their_own_names()
    {
        Server.On("DELETE", ".*/statefulsets/consul", call =>
        {
            Set.Change(static set => set["metadata"]!["uid"] = "replaced");
            return call.AnswerAsync(200, "{}");
        });
        Shell.Ok("Remove-ConsulPetSet consul @kube -Confirm:$false");
        Assert.Equal(3, Events.Length);
        Assert.Distinct(Events.Select(static item => (string)item["metadata"]!["name"]!));
    }

    [Fact]
    public void Command_with_nothing_to_do_has_no_Event()
    {
        Shell.Ok("Set-ConsulAutopilot consul @kube -MinQuorum 2; Move-ConsulLeader consul @kube -To consul-0");
        Assert.Empty(Events);
    }

    [Fact]
    public void Command_works_without_the_right()
    {
        Forbid(".*/events");
        Assert.Empty(Shell.Ok(Restart).Warnings);
        Assert.NotEmpty(Server.Writes);
    }

    [Fact]
    public void Failure_is_recorded_with_its_ID()
    {
        Forbid(".*/leases");
        string? id = Shell.Run(Restart).ErrorId;
        Assert.StartsWith($"Failed ({id}): ", (string)Events[^1]["message"]!, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ctrl_C_is_recorded()
    {
        Shell.Host.Clock = TimeProvider.System;
        Set.RecreatesPods = false;
        using PowerShell running = Shell.Create($"{Restart} -Wait");
        running.BeginInvoke();
        await Server.WaitForRequestsAsync(static request =>
            request.IsWrite && request.Path.EndsWith("/eviction", StringComparison.Ordinal)
        );
        await Task.Run(running.Stop);
        Assert.Equal(["CommandStarted", "CommandInterrupted"], Events.Select(static item => (string)item["reason"]!));
    }

    [Fact]
    public void Every_command_that_asks_records_its_change_unless_it_writes_only_files_or_keys() =>
        Assert.DoesNotContain(
            Directory.EnumerateFiles(Repository.PathOf("src", "ConsulPets"), "*.cs", SearchOption.AllDirectories),
            static file =>
                Path.GetFileName(file).Split("Consul")[0] is not ("Save" or "Export" or "KeyCmdlet.Edits.cs")
                && File.ReadAllText(file).Contains("await ConfirmAsync(", StringComparison.Ordinal)
                && !File.ReadAllText(file).Contains(".RunWithEventsAsync(", StringComparison.Ordinal)
        );

    private void Forbid(string path) =>
        Server.FailNext(100, "POST", path, 403, KubernetesStatus.Create(403, "Forbidden", "forbidden").ToJsonString());
}
