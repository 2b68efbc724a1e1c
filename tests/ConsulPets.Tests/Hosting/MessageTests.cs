using System.Management.Automation;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Hosting;

/// <summary>Prompts, hints, progress, and the line that a finished command prints.</summary>
public sealed class MessageTests
{
    [Theory]
    [InlineData("Restart-ConsulPet consul-0 @kube", "context 'fake'", "'default'", "consul-0", "leader")]
    [InlineData("Restart-ConsulPetSet consul @kube", "context 'fake'", "'default'", "consul-0", "leader")]
    [InlineData("Update-ConsulPetSet consul -Image hashicorp/consul:1.22.0 @kube", "context 'fake'", "'default'", "1.21.4", "1.22.0")]
    [InlineData("Remove-ConsulPetSet consul -PurgeVolumes @kube", "context 'fake'", "'default'", "data-consul-0", "cannot be undone")]
    public async Task Prompt_names_the_cluster_and_the_consequences(string command, params string[] expected)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        fake.Shell.Host.Answer = 2; // Yes, Yes to All, No, No to All, Suspend
        fake.Shell.Ok(command);
        string question = Assert.Single(fake.Shell.Host.Questions);
        Assert.All(expected, text => Assert.Contains(text, question, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Resize-ConsulPetSet consul 3 @kube", "Nothing to do")]
    [InlineData("Restart-ConsulPet consul-1 @kube -Wait -Confirm:$false", "Restarted consul-1")]
    [InlineData("Restart-ConsulPetSet consul @kube -Confirm:$false", "Restarted default/consul")]
    public async Task Finished_command_prints_one_line_or_returns_the_object(string command, string expected)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        Assert.Empty(fake.Shell.Ok(command).Output);
        Assert.Single(fake.Shell.Host.Screen.Split('\n'), line => line.Contains(expected, StringComparison.Ordinal));
        int before = fake.Shell.Host.Screen.Length;
        Assert.Single(fake.Shell.Ok($"{command} -PassThru | ForEach-Object {{ $_ }}").Output);
        Assert.Equal(string.Empty, fake.Shell.Host.Screen[before..]);
    }

    [Fact]
    public async Task Stopped_restart_reports_its_progress_and_how_to_continue()
    {
        await using FakeShell fake = await FakeShell.StartAsync();

        // The leader is the last one.
        fake.Server.Delay("POST", ".*/consul-0/eviction", new TaskCompletionSource().Task);
        using PowerShell running = fake.Shell.Create("Restart-ConsulPetSet consul @kube -Confirm:$false");
        running.BeginInvoke();
        Assert.True(SpinWait.SpinUntil(() => fake.Shell.Host.Progress.Any(HasCount), TimeSpan.FromMinutes(2)));
        running.Stop();
        Assert.Contains("stopped at 2 of 3", fake.Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Contains("run the command again", fake.Shell.Host.Screen, StringComparison.OrdinalIgnoreCase);

        static bool HasCount(ProgressRecord record) => record.StatusDescription.StartsWith("2 of 3, 0:", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Progress_shows_the_elapsed_time_while_nothing_happens()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        fake.Set.Consul.Leader = null;
        fake.Shell.Run("Wait-ConsulPetSet consul @kube -For Leader -TimeoutSeconds 3");
        Assert.Contains(fake.Shell.Host.Progress, static record => record.StatusDescription.Contains("0:02", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Error_explains_that_the_name_is_a_pet_set()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        ErrorRecord error = Assert.Single(fake.Shell.Run("Get-ConsulPet consul @kube").Errors);
        Assert.Contains("Get-ConsulPet -PetSet consul", error.ErrorDetails.RecommendedAction, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Suggested_command_works_when_it_is_pasted()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        string action = Assert.Single(fake.Shell.Run("Get-ConsulPet consul @kube").Errors).ErrorDetails.RecommendedAction;
        Assert.EndsWith($"run: Get-ConsulPet -PetSet consul -KubeConfig {fake.Server.KubeConfig}", action, StringComparison.Ordinal);
        Assert.Equal(3, fake.Shell.Ok(action.Split("run: ")[1]).Output.Count);

        string other = Assert.Single(fake.Shell.Run("Get-ConsulPet web-0 @kube -Namespace other").Errors).ErrorDetails.RecommendedAction;
        Assert.EndsWith($"run: Get-ConsulPet -Namespace other -KubeConfig {fake.Server.KubeConfig}", other, StringComparison.Ordinal);
    }

    /// <summary>The command would change a set of the same name in the current context.</summary>
    [Theory]
    [InlineData("Get-ConsulPetSet @kube", "Get-ConsulPet -PetSet $item")]
    [InlineData("Get-ConsulPetSet @kube", "Test-ConsulPetSet $item")]
    [InlineData("Get-ConsulPet consul-2 @kube", "Restart-ConsulPet $item -PassThru -Confirm:$false")]
    [InlineData("Get-ConsulPet consul-1, consul-2 @kube", "Restart-ConsulPet $item -Wait -PassThru -Confirm:$false")]
    public async Task Object_as_an_argument_reaches_its_own_cluster(string read, string command)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        Assert.NotEmpty(fake.Shell.Ok($"$item = {read}; {command}").Output);
    }

    [Theory]
    [InlineData("Get-ConsulPetSet", "other", "1 pet set in other namespaces")]
    [InlineData("Get-ConsulPet", "other", "1 pet set in other namespaces")]
    [InlineData("Get-ConsulMember", "other", "1 pet set in other namespaces")]
    [InlineData("Test-ConsulPetSet", "other", "1 pet set in other namespaces")]
    [InlineData("Get-ConsulPetSet", "default", "")]
    public async Task Empty_namespace_is_reported_with_the_number_of_other_sets(string command, string space, string expected)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        fake.Shell.Ok($"{command} -Namespace {space} @kube");
        Assert.Contains(expected, fake.Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Equal(expected.Length > 0, fake.Shell.Host.Screen.Length > 0);
    }
}
