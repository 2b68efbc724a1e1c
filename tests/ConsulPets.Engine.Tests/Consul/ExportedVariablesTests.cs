using ConsulPets.Fakes;

namespace ConsulPets.Engine.Tests.Consul;

[Collection(EnvironmentVariables.Collection)]
public sealed class ExportedVariablesTests : IDisposable
{
    private const string Address = "CONSUL_HTTP_ADDR";
    private const string Token = "CONSUL_HTTP_TOKEN";

    private readonly EnvironmentVariables variables = new((Address, "mine"), (Token, "my"), ("CONSUL_ADDRESS", "tf"));

    private static string Current =>
        string.Join(' ', ((string[])[Address, Token, "CONSUL_ADDRESS"]).Select(Environment.GetEnvironmentVariable));

    [Fact]
    public void Module_keeps_the_values_of_the_user_and_sends_an_exported_token_only_to_its_address()
    {
        using var first = new ExportedVariables("http://first", "one", null);
        using var second = new ExportedVariables("http://second", "two", null);

        Assert.Equal("http://second two ", Current);
        Assert.Equal(("mine", "my"), (ConsulAddress.FromEnvironment(), ConsulAddress.TokenFromEnvironment()));
        Assert.Equal("two", ExportedVariables.FindToken("http://second"));
        Assert.Null(ExportedVariables.FindToken("http://first"));
    }

    [Theory]
    [InlineData(0, "http://second  ")]
    [InlineData(1, "http://first one ")]
    public void Sessions_can_close_in_any_order(int closedFirst, string valuesBetween)
    {
        ExportedVariables[] exports = [new("http://first", "one", null), new("http://second", null, null)];

        exports[closedFirst].Dispose();
        string between = Current;
        exports[1 - closedFirst].Dispose();

        Assert.Equal((valuesBetween, "mine my tf"), (between, Current));
    }

    [Fact]
    public void Token_of_the_user_stays_valid_for_child_processes()
    {
        using var noAddress = new EnvironmentVariables((Address, null));
        using var export = new ExportedVariables("http://first", "my", null);

        Assert.Null(Environment.GetEnvironmentVariable("CONSULPETS_TOKEN_SCOPE"));
    }

    [Fact]
    public void Token_from_the_file_of_the_user_stays_valid_for_child_processes()
    {
        string file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, "filed\n");
            using var tokenFile = new EnvironmentVariables(
                (Address, null),
                (Token, null),
                ("CONSUL_HTTP_TOKEN_FILE", file)
            );
            using var export = new ExportedVariables("http://first", "filed", null);

            Assert.Null(Environment.GetEnvironmentVariable("CONSULPETS_TOKEN_SCOPE"));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void Variable_that_the_user_has_changed_stays()
    {
        using (new ExportedVariables("http://first", "one", null))
        {
            Environment.SetEnvironmentVariable(Token, "typed");
            Assert.Equal("typed", ConsulAddress.TokenFromEnvironment());
        }

        Assert.Equal("mine typed tf", Current);
    }

    public void Dispose() => variables.Dispose();
}
