using ConsulPets.Model.Tests.Observing;
using ConsulPets.Security;

namespace ConsulPets.Model.Tests.Security;

public sealed class TokenFixTests
{
    private static readonly TokenRequest Shop = new("shop");
    private static readonly TokenPermission[] Denied = TokenPermission.List(Shop with { ReadKeys = ["b/"] }, "x");

    [Fact]
    public void Command_keeps_each_parameter_and_the_lifetime()
    {
        TokenRequest created = Shop with
        {
            Purpose = ConsulTokenPurpose.Metrics,
            ReadKeys = ["a$/"],
            WriteKeys = ["w"],
            Services = ["web"],
            HoldsLocks = true,
            Rules = """key "c" { policy = "read" }""",
        };
        var token = new AclToken("id", null, Local: false, Given.Now) { ExpirationTime = Given.Now.AddHours(1) };

        TokenRequest request = TokenFix.Add(TokenFix.FindRequest("shop", created.FormatRules())!, Denied)!;

        Assert.Equal((created with { ReadKeys = ["a$/", "b/"] }).FormatRules(), request.FormatRules());
        Assert.Matches(
            "^New-ConsulToken shop consul -For Metrics -ReadKey .* -Service web -Lock -Rules .* -ExpiresIn '?3600s'?$",
            $"{TokenFix.ToCommand(request, token, "consul")}"
        );
    }

    [Fact]
    public void Nothing_is_suggested_if_a_rule_of_the_user_overrides_it() =>
        Assert.Null(TokenFix.Add(Shop with { Rules = """key "b/secret" { policy = "deny" }""" }, Denied));
}
