using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public sealed class StartGuardTests
{
    private const string Plain = """{"metadata":{},"spec":{"containers":[{"name":"proxy"},{"name":"consul"}]}}""";

    private readonly JsonObject template = JsonNode.Parse(Plain)!.AsObject();

    public StartGuardTests() => StartGuard.AddTo(template);

    [Fact]
    public void Removed_guard_leaves_the_template_as_it_was()
    {
        Assert.StartsWith("#!/bin/sh\n", StartGuard.RemoveFrom(template), StringComparison.Ordinal);
        Assert.Equal(Plain, template.ToJsonString());
    }

    [Fact]
    public void Mount_without_its_script_gets_the_script_back()
    {
        string whole = template.ToJsonString();
        template["metadata"] = new JsonObject();
        StartGuard.RestoreMissingScript(template);
        Assert.Equal(whole, template.ToJsonString());
    }

    [Fact]
    public void Script_has_no_comments_no_indentation_and_no_words_that_raise_alerts()
    {
        string script = StartGuard.RemoveFrom(template)!;
        Assert.DoesNotMatch(@"\n[#\s]", script);
        Assert.DoesNotMatch("(?i)fail|error|fatal|panic|warn|lose", script);
    }

    [Fact]
    public void Script_has_nothing_that_Flux_substitutes_or_that_looks_like_a_secret()
    {
        string script = StartGuard.RemoveFrom(template)!;
        Assert.DoesNotMatch(@"\$[{$]", script);
        Assert.Empty(SecretPatterns.Find(script));
    }
}
