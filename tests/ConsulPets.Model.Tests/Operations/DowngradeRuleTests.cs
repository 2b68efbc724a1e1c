using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class DowngradeRuleTests
{
    [Theory]
    [InlineData(null, "run: Undo-ConsulPetSet consul -ToRevision 3$")]
    [InlineData("mesh", "^(?!.*Undo-ConsulPetSet).*Undo-ConsulRelease.*helm history mesh$")]
    public void Release_returns_to_an_image_through_Helm(string? release, string expected)
    {
        const string Image = "consul:1.21.4";
        var revision = new ConsulRevision
        {
            PetSet = "consul",
            Namespace = "default",
            Revision = 3,
            Time = DateTime.UnixEpoch,
            Image = Image,
            Changes = [],
            Servers = [],
            IsCurrent = false,
        };
        PlanRefusal refusal = DowngradeRule.Check("consul", ["consul:1.22.0"], Image)!;

        refusal = DowngradeRule.WithRollback(
            refusal,
            Given.StatefulSet() with
            {
                Release = release,
            },
            Image,
            [revision]
        );

        Assert.Matches(expected, refusal.RecommendedAction);
    }

    [Theory]
    [InlineData("hashicorp/consul:1.22.0", "hashicorp/consul:1.8.7", true)]
    [InlineData("hashicorp/consul:1.22.1", "hashicorp/consul:1.22.0", true)]
    [InlineData("hashicorp/consul:1.22.0", "consul:1.21", true)]
    [InlineData("hashicorp/consul-enterprise:1.22.0-ent", "registry:5000/consul-enterprise:1.21.4-ent@sha256:0a", true)]
    [InlineData("hashicorp/consul:1.8.7", "hashicorp/consul:1.22.0", false)]
    [InlineData("hashicorp/consul:1.22.0", "registry:5000/hashicorp/consul:1.22.0", false)]
    [InlineData("hashicorp/consul:1.22.3", "hashicorp/consul:1.22", false)]
    [InlineData("hashicorp/consul:1.22", "hashicorp/consul:1.22.0", false)]
    [InlineData("hashicorp/consul:1.22.0", "hashicorp/consul:latest", false)]
    [InlineData("hashicorp/consul:latest", "hashicorp/consul:1.8.7", false)]
    [InlineData("hashicorp/consul:1.22.0", "registry:5000/consul", false)]
    [InlineData("hashicorp/consul@sha256:0a", "hashicorp/consul:1.8.7", false)]
    public void An_update_to_an_older_version_is_refused(string current, string requested, bool isRefused) =>
        Assert.Equal(
            isRefused ? ErrorId.ConsulDowngrade : (ErrorId?)null,
            DowngradeRule.Check("consul", [current], requested)?.ErrorId
        );

    [Fact]
    public void The_newest_version_counts_during_an_update() =>
        Assert.NotNull(
            DowngradeRule.Check("consul", ["consul:1.21.4", "consul:1.22.0", "consul:latest"], "consul:1.21.4")
        );

    [Theory]
    [InlineData("acme/discovery:7", null, null)]
    [InlineData("acme/discovery:7", "1.8.7", ErrorId.ConsulDowngrade)]
    [InlineData("acme/discovery:7", "1.22.0", null)]
    [InlineData("hashicorp/consul:1.8.7", null, ErrorId.ConsulDowngrade)]
    public void The_reported_version_counts_if_the_tag_is_not_that_of_Consul(
        string image,
        string? reported,
        ErrorId? refusal
    ) =>
        Assert.Equal(
            refusal,
            DowngradeRule
                .Check(
                    Observing.Given.StatefulSet() with
                    {
                        Image = "hashicorp/consul:1.21.4",
                    },
                    [],
                    image,
                    reported,
                    isImageSpecified: true
                )
                ?.ErrorId
        );
}
