using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Tests.Store;

public sealed class ObjectSelectorTests
{
    private static readonly Dictionary<string, string> Labels = new()
    {
        ["app"] = "consul",
        ["tier"] = "server",
        ["empty"] = "",
    };

    [Theory]
    [InlineData("", true)]
    [InlineData("app", true)]
    [InlineData("!app", false)]
    [InlineData("!none", true)]
    [InlineData("app==consul", true)]
    [InlineData("app = consul , tier=server", true)]
    [InlineData("app=consul,tier=client", false)]
    [InlineData("app!=consul", false)]
    [InlineData("none!=consul", true)]
    [InlineData("empty=", true)]
    [InlineData("app in (nomad, consul),tier", true)]
    [InlineData("app in (nomad)", false)]
    [InlineData("app notin (nomad,vault)", true)]
    [InlineData("none notin (consul)", true)]
    public void A_request_selects_as_with_kubectl(string selector, bool matches) =>
        Assert.Equal(matches, ObjectSelector.Parse(selector).Matches(Labels));

    [Theory]
    [InlineData("=consul")]
    [InlineData("app of (x)")]
    [InlineData("two words")]
    public void An_invalid_selector_is_rejected(string selector) =>
        Assert.Throws<FormatException>(() => ObjectSelector.Parse(selector));

    [Theory]
    [InlineData("""{"matchLabels":{"app":"vault"}}""", false)]
    [InlineData("""{}""", true)]
    [InlineData(
        """{"matchExpressions":[{"key":"tier","operator":"In","values":["server","client"]},{"key":"none","operator":"DoesNotExist"}]}""",
        true
    )]
    [InlineData("""{"matchExpressions":[{"key":"tier","operator":"NotIn","values":["server"]}]}""", false)]
    public void A_manifest_selects_by_labels_and_expressions(string selector, bool matches) =>
        Assert.Equal(matches, ObjectSelector.FromManifest(JsonNode.Parse(selector)!.AsObject()).Matches(Labels));
}
