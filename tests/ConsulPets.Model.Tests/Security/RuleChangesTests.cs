using ConsulPets.Security;

namespace ConsulPets.Model.Tests.Security;

public sealed class RuleChangesTests
{
    private const string Read = """key_prefix "a/" { policy = "read" }""";
    private const string Write = """key_prefix "a/" { policy = "write" }""";

    [Theory]
    [InlineData(Read, """session_prefix "" { policy = "write" }""")]
    [InlineData(Write, Read)]
    [InlineData(Read, """key "a/" { policy = "read" }""")]
    [InlineData(Read, $$"""{{Read}} key "a/b" { policy = "deny" }""")]
    [InlineData(Write, $$"""{{Write}} key_prefix "a/b/" { policy = "read" }""")]
    [InlineData("operator = \"write\"", "operator = \"read\"")]
    public void Less_access_is_a_loss(string before, string after) =>
        Assert.Single(RuleChanges.FindLostRules(before, after));

    [Theory]
    [InlineData(Read, Write)]
    [InlineData(Read, $$"""{{Read}} service "web" { policy = "write" }""")]
    [InlineData("""key "a/b" { policy = "read" }""", Read)]
    [InlineData($$"""{{Read}} key "a/b" { policy = "deny" }""", Read)]
    [InlineData(Read, """{ "key_prefix": { "": { "policy": "read" } } }""")]
    public void More_access_is_no_loss(string before, string after) =>
        Assert.Empty(RuleChanges.FindLostRules(before, after));
}
