using ConsulPets.Model.Tests.Observing;
using ConsulPets.Security;

namespace ConsulPets.Model.Tests.Security;

public sealed class TokenPlannerTests
{
    private static readonly TokenRequest Reader = new("app") { ReadKeys = ["a/"] };
    private static readonly TokenRequest Writer = new("app") { WriteKeys = ["b/"] };
    private static readonly TokenRequest Dns = new("app") { Purpose = ConsulTokenPurpose.Dns };

    [Fact]
    public void New_token_without_permissions_is_refused() =>
        Assert.NotNull(TokenPlanner.CheckPolicy(new TokenRequest("app"), new NamedToken("app", null, [])));

    [Fact]
    public void Existing_token_keeps_its_rules_if_the_request_has_none() =>
        Assert.Equal(
            Reader.FormatRules(),
            TokenPlanner.Plan(new TokenRequest("app"), Created(Reader), [], new Dictionary<string, string?>()).Rules
        );

    [Fact]
    public void Token_for_DNS_gets_no_other_job() =>
        Assert.Equal(ErrorId.TokenInUse, TokenPlanner.CheckPolicy(Reader, Created(Dns))?.ErrorId);

    [Fact]
    public void Policy_that_the_anonymous_token_has_keeps_its_rules()
    {
        AclToken anonymous = new(AclToken.AnonymousAccessor, "Anonymous Token", Local: false, Given.Now);

        Assert.NotNull(TokenPlanner.CheckPolicy(Writer, Created(Reader) with { LinkedTokens = [anonymous] }));
    }

    [Theory]
    [InlineData("second", true)]
    [InlineData("first", false)]
    public void Other_rules_for_another_namespace_are_refused(string namespaceName, bool isRefused)
    {
        TokenSecret first = new("first", "app") { Uid = "uid", IsOwn = true };
        TokenRequest request = Writer with { SecretNamespaces = [namespaceName] };

        PlanRefusal? refusal = TokenPlanner.CheckSecrets(request, Created(Reader), [first, new("second", "app")]);

        Assert.Equal(isRefused, refusal is not null);
    }

    [Theory]
    [InlineData(89, true)]
    [InlineData(90, false)]
    public void New_CA_is_on_its_way_to_an_older_Pod_for_90_seconds(int seconds, bool isOnItsWay)
    {
        ApplicationPod[] pods = [new("app-0", Given.Now.AddDays(-1), new("shop", "StatefulSet", "app"))];
        var copy = new ApplicationCA(new("shop", "app") { Written = Given.Now }, CanWrite: true, pods);

        Assert.Equal(isOnItsWay, copy.IsBeingDelivered(Given.Now.AddSeconds(seconds)));
    }

    private static NamedToken Created(TokenRequest request) =>
        new(
            "app",
            new("id", TokenNames.GetPolicyName("app"), TokenNames.DescribePolicy([]), request.FormatRules()),
            []
        );
}
