using System.Management.Automation;

namespace ConsulPets.Tests.Operations;

/// <summary>Restart-ConsulPet.</summary>
public sealed class RestartConsulPetTests : FakeShellTest
{
    [Theory]
    [InlineData("-Wait")]
    [InlineData("")]
    public void Several_servers_restart_in_one_operation(string wait)
    {
        ShellResult result = Shell.Ok(
            $"Restart-ConsulPet consul-0, CONSUL-2 @kube -PetSet consul -Confirm:$false -PassThru {wait}"
        );
        Assert.Equal(["consul-2", "consul-0"], Evicted());
        Assert.Single(Server.Writes, static write =>
            write.Method == "POST" && write.Path.EndsWith("/leases", StringComparison.Ordinal)
        );
        Assert.Equal(
            ["consul-0", "consul-2"],
            result.Output.Select(static pet => (string)pet.Properties["Name"].Value)
        );
        Assert.Empty(Shell.Host.Questions);
    }

    [Fact]
    public void All_prompts_appear_before_the_first_restart()
    {
        Shell.Host.Answer = 2; // Yes, Yes to All, No, No to All, Suspend
        Shell.Ok("Restart-ConsulPet consul-1, consul-2 @kube -PetSet consul");
        Assert.Equal(2, Shell.Host.Questions.Count);
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Progress_names_only_the_confirmed_servers()
    {
        Shell.Host.OnQuestion = () => Shell.Host.Answer = Shell.Host.Questions.Count == 1 ? 2 : 0; // No, then Yes
        Shell.Ok("Restart-ConsulPet consul-1, consul-2 @kube -PetSet consul -Verbose");
        Assert.Equal(["consul-2"], Evicted());
        Assert.Contains("Restarting consul-2 of default/consul: written", Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Fact]
    public void Disruption_budget_is_reported_at_once_and_leaves_no_operation()
    {
        Server.FailNext(
            1,
            "POST",
            ".*/eviction",
            429,
            Fakes.KubernetesStatus.Create(429, "TooManyRequests", "disruption budget").ToJsonString()
        );
        ShellResult refused = Shell.Run("Restart-ConsulPet consul-1 @kube -Confirm:$false");
        Assert.Equal(
            ("DisruptionBudgetExceeded", ErrorCategory.ResourceBusy),
            (refused.ErrorId, refused.Errors[0].CategoryInfo.Category)
        );
        Shell.Ok("Restart-ConsulPet consul-2 @kube -Confirm:$false");
        Assert.Equal("consul-2", Evicted()[^1]);
    }

    private string[] Evicted() =>
        [
            .. Server
                .Writes.Where(static write => write.Path.EndsWith("/eviction", StringComparison.Ordinal))
                .Select(static write => write.Path.Split('/')[^2]),
        ];
}
