namespace ConsulPets.Tests.Operations;

/// <summary>What the prompts, the status, and the checks say about a pause. The scenarios run it.</summary>
public sealed class CanaryTests : RevisionsTest
{
    private const string Update = $"Update-ConsulPetSet consul -Image {New} -SkipSnapshot";

    [Theory]
    [InlineData("-Canary")]
    [InlineData("-StopAfter consul-2")]
    public void Prompt_names_the_only_server_of_this_run(string parameter) =>
        Assert.Contains(
            "This run changes consul-2, and pauses after consul-2.",
            Question($"{Update} {parameter}"),
            StringComparison.Ordinal
        );

    [Fact]
    public void Prompt_of_a_repeated_StopAfter_names_the_other_servers()
    {
        Pause();
        Assert.Matches(
            @"Continue the paused update[\s\S]*This run changes consul-1, consul-0, and does not pause",
            Question($"{Update} -StopAfter consul-2")
        );
    }

    [Fact]
    public void Repeated_canary_changes_nothing()
    {
        Pause();
        int writes = Server.Writes.Count;

        Assert.Contains(
            "Nothing to do: 'consul' is paused after consul-2",
            Shell.Show($"{Update} -Canary @kube"),
            StringComparison.Ordinal
        );
        Assert.Equal(writes, Server.Writes.Count);
    }

    [Fact]
    public void Status_and_checks_call_a_pause_a_pause()
    {
        Pause();

        dynamic set = Shell.Ok("Get-ConsulPetSet consul @kube")[0];
        string[] details =
        [
            .. Shell
                .Ok("(Test-ConsulPetSet consul @kube | Where-Object Name -in Operation, Update).Detail")
                .Output.Select(static item => $"{item}"),
        ];

        Assert.Equal("Update", (string)set.Operation);
        Assert.Equal(2, details.Length);
        Assert.All([(string)set.Message, .. details], static text =>
            Assert.Matches("^(?!.*(interrupted|partition)).*paused after consul-2", text)
        );
    }

    [Fact]
    public void Run_that_fails_after_a_pause_is_an_interruption()
    {
        Pause();
        Shell.Run($"{Update} @kube -Confirm:$false -TimeoutSeconds 1 -Force");

        Assert.Contains(
            "was interrupted",
            (string)Shell.Ok("Test-ConsulPetSet consul @kube | Where-Object Name -eq Operation")[0].Detail,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Rollback_of_a_canary_pauses_too_so_that_a_repeated_run_does_not_roll_forward()
    {
        Pause();
        Assert.Matches(
            @"replaces an unfinished operation: Update, paused after consul-2\.\s+This run changes consul-2, and pauses",
            Question("Undo-ConsulPetSet consul -Canary -Force")
        );
    }

    [Fact]
    public void Rollback_of_a_template_that_no_server_has_pauses_too()
    {
        AddRevision(New, Settings);
        Assert.Contains(
            "changes no further server, and pauses",
            Question("Undo-ConsulPetSet consul -Canary"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Canary_stays_the_only_server_if_another_tool_pauses_the_rollout_again()
    {
        Pause();
        Set.Change(static set => set["spec"]!["updateStrategy"]!["rollingUpdate"]!["partition"] = 99);
        Assert.Contains("changes no further server", Question($"{Update} -Canary -Force"), StringComparison.Ordinal);
    }

    [Fact]
    public void Tables_show_the_canary()
    {
        Pause();
        Assert.Matches(
            @"consul-1 +True +Running +Alive.*\nconsul-2 +True +Running \(canary\) Alive",
            Shell.Show("Get-ConsulPet @kube")
        );
        Assert.Matches(@"\(paused after\s+consul-2\)", Shell.Show("Get-ConsulPetSet @kube"));
    }

    [Fact]
    public void Canary_and_StopAfter_exclude_each_other() =>
        Refused($"{Update} -Canary -StopAfter consul-2", "InvalidArgument");

    // The fake has no controller, so consul-2 is updated before the command runs.
    private void Pause()
    {
        AddRevision(New, Settings, "consul-2");

        // It has no kubelet either, which would run and delete the Pod that checks the image.
        Server.On("POST", ".*/default/pods", static call =>
            call.Request.IsDryRun ? call.AnswerAsync(call.Json(), 201) : call.StatusAsync(403, "Forbidden", "forbidden")
        );
        Shell.Ok($"{Update} @kube -StopAfter consul-2 -Confirm:$false -Force");
    }
}
