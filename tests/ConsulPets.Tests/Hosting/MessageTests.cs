using System.Management.Automation;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Hosting;

/// <summary>Prompts, hints, progress, and the line that a finished command prints.</summary>
public sealed class MessageTests : FakeShellTest
{
    [Theory]
    [InlineData("Restart-ConsulPet consul-0 @kube", "context 'fake'", "'default'", "consul-0", "leader")]
    [InlineData("Restart-ConsulPetSet consul @kube", "context 'fake'", "'default'", "consul-0", "leader")]
    [InlineData(
        "Update-ConsulPetSet consul -Image hashicorp/consul:1.22.0 @kube",
        "context 'fake'",
        "'default'",
        "1.21.4",
        "1.22.0"
    )]
    [InlineData(
        "Remove-ConsulPetSet consul -PurgeVolumes @kube",
        "context 'fake'",
        "'default'",
        "data-consul-0",
        "cannot be undone"
    )]
    public void Prompt_names_the_cluster_and_the_consequences(string command, params string[] expected)
    {
        Shell.Host.Answer = 2; // Yes, Yes to All, No, No to All, Suspend
        Shell.Ok(command);
        string question = Assert.Single(Shell.Host.Questions);
        Assert.All(expected, text => Assert.Contains(text, question, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Resize-ConsulPetSet consul 3 @kube", "Nothing to do")]
    [InlineData("Restart-ConsulPet consul-1 @kube -Wait -Confirm:$false", "Restarted consul-1")]
    [InlineData("Restart-ConsulPetSet consul @kube -Confirm:$false", "Restarted default/consul")]
    public void Finished_command_prints_one_line_or_returns_the_object(string command, string expected)
    {
        Assert.Empty(Shell.Ok(command).Output);
        Assert.Single(Shell.Host.Screen.Split('\n'), line => line.Contains(expected, StringComparison.Ordinal));
        int before = Shell.Host.Screen.Length;
        Assert.Single(Shell.Ok($"{command} -PassThru | ForEach-Object {{ $_ }}").Output);
        Assert.Equal(string.Empty, Shell.Host.Screen[before..]);
    }

    [Fact]
    public void Stopped_restart_reports_its_progress_and_how_to_continue()
    {
        // The leader is the last one.
        Server.Delay("POST", ".*/consul-0/eviction", new TaskCompletionSource().Task);
        using PowerShell running = Shell.Create("Restart-ConsulPetSet consul @kube -Confirm:$false");
        running.BeginInvoke();
        Assert.True(SpinWait.SpinUntil(() => Shell.Host.Progress.Any(HasCount), TimeSpan.FromMinutes(2)));
        running.Stop();
        Assert.Contains("stopped at 2 of 3", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Contains("run the command again", Shell.Host.Screen, StringComparison.OrdinalIgnoreCase);

        static bool HasCount(ProgressRecord record) => Regex.IsMatch(record.StatusDescription, @"^2 of 3, \d:");
    }

    [Fact]
    public void Progress_shows_the_elapsed_time_while_nothing_happens()
    {
        Shell.Host.Clock = TestClock.Frozen();
        Set.Consul.Leader = null;
        using PowerShell running = Shell.Create("Wait-ConsulPetSet consul @kube -For Leader");
        running.BeginInvoke();
        Assert.True(SpinWait.SpinUntil(() => Shell.Host.Progress.Any(ShowsTwoSecondsOrMore), DeadlineClock.HangLimit));
        running.Stop();

        static bool ShowsTwoSecondsOrMore(ProgressRecord record) =>
            Regex.IsMatch(record.StatusDescription, @"^(?!0:0[01])\d:\d\d");
    }

    [Fact]
    public async Task Suggested_command_is_a_line_and_not_a_part_of_the_progress_bar()
    {
        await using FakeShell suspended = await FakeShell.StartAsync(replicas: 0);
        suspended.Shell.Run("Wait-ConsulPetSet consul @kube -For Leader -TimeoutSeconds 2");
        Assert.Single(suspended.Shell.Host.Screen.Split('\n'), static line =>
            line.Contains("Resume-ConsulPetSet consul", StringComparison.Ordinal)
        );
        Assert.EndsWith(
            "the set is suspended",
            suspended.Shell.Host.Progress[0].StatusDescription,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Error_explains_that_the_name_is_a_pet_set()
    {
        ErrorRecord error = Assert.Single(Shell.Run("Restart-ConsulPet consul @kube").Errors);
        Assert.Contains("Get-ConsulPet -PetSet consul", error.ErrorDetails.RecommendedAction, StringComparison.Ordinal);
    }

    [Fact]
    public void Suggested_command_works_when_it_is_pasted()
    {
        string action = Assert
            .Single(Shell.Run("Restart-ConsulPet consul @kube").Errors)
            .ErrorDetails.RecommendedAction;
        Assert.EndsWith(
            $"run: Get-ConsulPet -PetSet consul -KubeConfig {Server.KubeConfig}",
            action,
            StringComparison.Ordinal
        );
        Assert.Equal(3, Shell.Ok(action.Split("run: ")[1]).Output.Count);

        string other = Assert
            .Single(Shell.Run("Restart-ConsulPet web-0 @kube -Namespace other").Errors)
            .ErrorDetails.RecommendedAction;
        Assert.EndsWith(
            $"run: Get-ConsulPet -Namespace other -KubeConfig {Server.KubeConfig}",
            other,
            StringComparison.Ordinal
        );
    }

    /// <summary>The command would change a set of the same name in the current context.</summary>
    [Theory]
    [InlineData("Get-ConsulPetSet @kube", "Get-ConsulPet -PetSet $item")]
    [InlineData("Get-ConsulPetSet @kube", "Test-ConsulPetSet $item")]
    [InlineData("Get-ConsulPet consul-2 @kube", "Restart-ConsulPet $item -PassThru -Confirm:$false")]
    [InlineData("Get-ConsulPet consul-1, consul-2 @kube", "Restart-ConsulPet $item -Wait -PassThru -Confirm:$false")]
    public void Object_as_an_argument_reaches_its_own_cluster(string read, string command)
    {
        Assert.NotEmpty(Shell.Ok($"$item = {read}; {command}").Output);
    }

    [Theory]
    [InlineData("other", "1 pet set in other namespaces")]
    [InlineData("default", "")]
    public void Empty_namespace_is_reported_with_the_number_of_other_sets(string namespaceName, string expected)
    {
        Shell.Ok($"Get-ConsulPetSet -Namespace {namespaceName} @kube");
        Assert.Contains(expected, Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Equal(expected.Length > 0, Shell.Host.Screen.Length > 0);
    }
}
