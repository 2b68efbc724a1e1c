using ConsulPets.Security;

namespace ConsulPets.Model.Tests.Security;

public sealed class AclRuleTests
{
    [Theory]
    [InlineData("""key "a#b" { policy = "read" } # key "c" { policy = "write" }""", """key "a#b":read""")]
    [InlineData("""/* acl = "write" */ acl = "read" // mesh = "write" }""", "acl = \"read\"")]
    [InlineData("""key "\"{" { policy = "deny" } node "" { policy = "read" }""", """key "\"{":deny|node "":read""")]
    [InlineData("""key = { "a" = { policy = "read" }, "b" = { policy = "list" } }""", """key "a":read|key "b":list""")]
    [InlineData("""{ "key": [{ "a": [{ "policy": "read" }] }], "acl": "read" }""", "key \"a\":read|acl = \"read\"")]
    [InlineData(
        """service "a" { policy = "read" intentions = "write" }""",
        "service \"a\":read|service \"a\" intentions = \"write\""
    )]
    [InlineData("} key {", "")]
    public void Each_form_of_a_rule_has_the_same_short_text(string text, string expected) =>
        Assert.Equal(expected, string.Join('|', AclRule.Parse(text)));

    [Theory]
    [InlineData("mesh = \"read\"", "1.8.7", false)]
    [InlineData("mesh = \"read\"", "1.11.0", true)]
    [InlineData("""identity "a" { policy = "read" }""", "1.16.4", false)]
    [InlineData("""identity "a" { policy = "read" }""", "1.17.0", true)]
    [InlineData("""identity_prefix "" { intentions = "read" }""", "1.19.2", true)]
    [InlineData("""identity "a" { policy = "read" }""", "1.20.0", false)]
    [InlineData("peering = \"read\"", null, true)]
    [InlineData("operators = \"read\"", null, false)]
    [InlineData("""Key_Prefix "" { Policy = "read" }""", "2.1.0", true)]
    [InlineData("""key "a" { intentions = "read" }""", "2.1.0", false)]
    [InlineData("""namespace "a" { key "b" { policy = "read" } }""", "2.1.0", false)]
    [InlineData("""partition "a" { namespace_prefix "" { key "b" { policy = "read" } } }""", "2.1.0+ent", true)]
    [InlineData("""namespace "a" { keys "b" { policy = "read" } }""", "2.1.0+ent", false)]
    [InlineData("key \"a\" { sentinel { code = <<EOF\nmain = rule { true }\nEOF\n} }", "2.1.0+ent", true)]
    public void Rule_is_known_only_to_a_build_that_applies_it(string text, string? build, bool isKnown) =>
        Assert.Equal(isKnown, Assert.Single(AclRule.Parse(text)).IsKnown(ConsulBuild.Parse(build)));
}
