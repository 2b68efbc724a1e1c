using System.Management.Automation;

namespace ConsulPets.Tests.Operations;

/// <summary>Restart-ConsulPet.</summary>
public sealed class RestartConsulPetTests
{
    [Theory]
    [InlineData("-Wait")]
    [InlineData("")]
    public async Task Several_servers_restart_in_one_operation(string wait)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        ShellResult result = fake.Shell.Ok($"Restart-ConsulPet consul-0, CONSUL-2 @kube -PetSet consul -Confirm:$false -PassThru {wait}");
        Assert.Equal(["consul-2", "consul-0"], Evicted(fake));
        Assert.Single(fake.Server.Writes, static write => write.Method == "POST" && write.Path.EndsWith("/leases", StringComparison.Ordinal));
        Assert.Equal(["consul-0", "consul-2"], result.Output.Select(static pet => (string)pet.Properties["Name"].Value));
        Assert.Empty(fake.Shell.Host.Questions);
    }

    [Fact]
    public async Task All_prompts_appear_before_the_first_restart()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        fake.Shell.Host.Answer = 2; // Yes, Yes to All, No, No to All, Suspend
        fake.Shell.Ok("Restart-ConsulPet consul-1, consul-2 @kube -PetSet consul");
        Assert.Equal(2, fake.Shell.Host.Questions.Count);
        Assert.Empty(fake.Server.Writes);
    }

    [Fact]
    public async Task Disruption_budget_is_reported_at_once_and_leaves_no_operation()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        fake.Server.FailNext(1, "POST", ".*/eviction", 429, Fakes.KubernetesStatus.Make(429, "TooManyRequests", "the budget").ToJsonString());
        ShellResult refused = fake.Shell.Run("Restart-ConsulPet consul-1 @kube -Confirm:$false");
        Assert.Equal(("DisruptionBudgetExceeded", ErrorCategory.ResourceBusy), (refused.ErrorId, refused.Errors[0].CategoryInfo.Category));
        fake.Shell.Ok("Restart-ConsulPet consul-2 @kube -Confirm:$false");
        Assert.Equal("consul-2", Evicted(fake)[^1]);
    }

    private static string[] Evicted(FakeShell fake) =>
        [
            .. fake
                .Server.Writes.Where(static write => write.Path.EndsWith("/eviction", StringComparison.Ordinal))
                .Select(static write => write.Path.Split('/')[^2]),
        ];
}
