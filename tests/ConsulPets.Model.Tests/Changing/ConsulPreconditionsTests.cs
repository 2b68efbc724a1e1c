using ConsulPets.Changing;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Changing;

public sealed class ConsulPreconditionsTests
{
    [Fact]
    public void Refusal_ends_with_the_connection_error() =>
        Assert.EndsWith(
            "'consul': No response.",
            ConsulPreconditions.Check(Given.Healthy().NoConsul("No response."))!.Message,
            StringComparison.Ordinal
        );
}
