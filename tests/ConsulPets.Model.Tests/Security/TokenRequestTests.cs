using ConsulPets.Security;

namespace ConsulPets.Model.Tests.Security;

public sealed class TokenRequestTests
{
    private static readonly TokenRequest Shop = new("shop");

    [Theory]
    [InlineData("shop/", """key_prefix "shop/" { policy = "read" }""")]
    [InlineData("/shop/", """key_prefix "shop/" { policy = "read" }""")]
    [InlineData("shop/*", """key_prefix "shop/" { policy = "read" }""")]
    [InlineData("shop", """key "shop" { policy = "read" }""")]
    public void Only_a_name_with_a_final_slash_is_a_prefix(string name, string rule) =>
        Assert.Equal(rule, (Shop with { ReadKeys = [name] }).FormatRules());

    [Fact]
    public void Rule_for_reading_takes_no_write_permission_away() =>
        Assert.Equal(
            """key_prefix "shop/" { policy = "write" }""",
            (Shop with { ReadKeys = ["shop/", "shop/prices/"], WriteKeys = ["shop/"] }).FormatRules()
        );

    [Fact]
    public void Order_of_the_names_does_not_change_the_rules() =>
        Assert.Equal(
            (Shop with { ReadKeys = ["a", "b"] }).FormatRules(),
            (Shop with { ReadKeys = ["b", "a", "b"] }).FormatRules()
        );

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("/")]
    [InlineData("/*")]
    public void Empty_name_is_refused(string name) =>
        Assert.Contains("empty", (Shop with { WriteKeys = ["a", name] }).Check()?.Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("Shop")]
    [InlineData("shop\n")]
    [InlineData("../shop")]
    public void Name_that_cannot_name_a_Secret_is_refused(string name) =>
        Assert.NotNull(new TokenRequest(name) { HoldsLocks = true }.Check());

    [Theory]
    [InlineData("*")]
    [InlineData("shop*")]
    [InlineData("shop/*/url")]
    [InlineData("shop/?")]
    public void Wildcard_is_refused(string name)
    {
        Assert.NotNull((Shop with { ReadKeys = [name] }).Check());
        Assert.NotNull((Shop with { Services = [name] }).Check());
    }

    [Fact]
    public void Token_for_DNS_gets_no_other_permission() =>
        Assert.NotNull((Shop with { Purpose = ConsulTokenPurpose.Dns, ReadKeys = ["a"] }).Check());
}
