namespace ConsulPets.Tests.Loading;

/// <summary>
/// Tests run in parallel, so several of them open the first shells of their process at the same time.
/// </summary>
[Trait(Tier.Trait, Tier.CI)]
public sealed class FirstShellsTests
{
    [Fact]
    public void Six_shells_that_open_at_once_in_a_new_process_all_import_the_module() =>
        Assert.Equal(Enumerable.Repeat("ConsulPets", 6), FreshProcess.Run("--first-shells"));
}
