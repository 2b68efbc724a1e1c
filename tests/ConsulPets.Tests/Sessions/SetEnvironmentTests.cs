using ConsulPets.Fakes;

namespace ConsulPets.Tests.Sessions;

[Collection(EnvironmentVariables.Collection)]
public sealed class SetEnvironmentTests : FakePortTest
{
    private const string Export = "Connect-ConsulPetSet consul @kube -SetEnvironment";

    [Theory]
    [InlineData("CONSUL_NAMESPACE")]
    [InlineData("CONSUL_PARTITION")]
    [InlineData("CONSUL_TOKEN_FILE")]
    [InlineData("CONSUL_CA_FILE")]
    [InlineData("CONSUL_CA_PATH")]
    [InlineData("CONSUL_CERT_FILE")]
    [InlineData("CONSUL_KEY_FILE")]
    public void Variable_for_another_cluster_is_removed_until_the_session_closes(string name)
    {
        using var variables = new EnvironmentVariables((name, "mine"));

        Shell.Ok(Export);
        Assert.Null(Environment.GetEnvironmentVariable(name));

        Shell.Ok("Disconnect-ConsulPetSet");
        Assert.Equal("mine", Environment.GetEnvironmentVariable(name));
    }

    [Theory]
    [InlineData("CONSUL_NAMESPACE")]
    [InlineData("CONSUL_PARTITION")]
    public void Enterprise_gets_the_scope_of_the_user_also_after_a_session_with_another_edition(string name)
    {
        using var variables = new EnvironmentVariables((name, "mine"));
        Shell.Ok(Export);
        Set.Consul.Members[0] = Set.Consul.Members[0] with { Build = "1.21.4+ent:3f2b4ab1" };

        Shell.Ok(Export);

        Assert.Equal("mine", Environment.GetEnvironmentVariable(name));
        Shell.Ok("Disconnect-ConsulPetSet -All");
    }
}
