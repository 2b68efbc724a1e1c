using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class ImageRulesTests
{
    private const string Current = "registry:5000/hashicorp/consul:1.21.4";

    [Theory]
    [InlineData("1.22.0", "registry:5000/hashicorp/consul:1.22.0")]
    [InlineData("v1.22.0", "registry:5000/hashicorp/consul:1.22.0")]
    [InlineData("consul:1.22", "registry:5000/hashicorp/consul:1.22")]
    [InlineData("hashicorp/consul:1.22.0", "registry:5000/hashicorp/consul:1.22.0")]
    [InlineData("registry:5000/hashicorp/consl:1.22.0", "registry:5000/hashicorp/consul:1.22.0")]
    [InlineData("registry:5000/hashicorp/Consul:1.22.0", "registry:5000/hashicorp/consul:1.22.0")]
    [InlineData("registry:5000/hashicorp/consul:v1.22.0", "registry:5000/hashicorp/consul:1.22.0")]
    [InlineData("hashicorp/cnosul", Current)]
    [InlineData("registry:5000/hashicorp/consul:1.99.0", null)]
    [InlineData("nginx", null)]
    [InlineData("nginx:1.9", null)]
    [InlineData("vault:1.15", null)]
    public void Image_that_was_probably_meant_has_the_repository_of_the_servers(string typed, string? meant) =>
        Assert.Equal(meant, ImageRules.SuggestImage(typed, [Current]));

    [Theory]
    [InlineData("acme/discovery:7", "1.22.0", true, null)]
    [InlineData("nginx", null, true, ErrorId.ImageNotUsable)]
    [InlineData("hashicorp/consul:1.99.0", null, true, ErrorId.ImageNotUsable)]
    [InlineData("acme/discovery:7", null, false, ErrorId.ImageNotChecked)]
    [InlineData("hashicorp/consul:1.22.0", null, false, null)]
    public void Image_is_refused_unless_it_runs_Consul(
        string image,
        string? version,
        bool isConclusive,
        ErrorId? refusal
    ) =>
        Assert.Equal(
            refusal,
            ImageRules
                .CheckImage(
                    Given.StatefulSet(),
                    ["hashicorp/consul:1.21.4"],
                    image,
                    new ImageCheck(version, "why", isConclusive)
                )
                ?.ErrorId
        );

    [Fact]
    public void Refusal_of_an_image_that_another_tool_has_written_recommends_the_previous_one()
    {
        ObservedWorkload edited = Given.StatefulSet() with { Image = "nginx" };
        PlanRefusal refusal = ImageRules.CheckImage(
            edited,
            [Current],
            "nginx",
            new ImageCheck(null, "it does not run Consul")
        )!;
        Assert.Equal([new Suggestion.Undo()], refusal.Suggestions);
    }

    [Fact]
    public void Refusal_of_a_misspelled_image_recommends_the_right_one()
    {
        PlanRefusal refusal = ImageRules.CheckImage(
            Given.StatefulSet(),
            [Current],
            "consl:1.22.0",
            new ImageCheck(null, "it does not exist")
        )!;
        Assert.Equal([new Suggestion.Update("registry:5000/hashicorp/consul:1.22.0")], refusal.Suggestions);
        Assert.DoesNotContain("-Force", refusal.RecommendedAction, StringComparison.Ordinal);
        Assert.DoesNotContain("-UnhealthyFirst", refusal.RecommendedAction, StringComparison.Ordinal);
    }
}
