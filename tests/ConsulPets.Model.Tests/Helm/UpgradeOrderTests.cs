using ConsulPets.Helm;

namespace ConsulPets.Model.Tests.Helm;

public sealed class UpgradeOrderTests
{
    private static readonly (string, string) Present = ("consul:2.0.4", "invalid config key feature_gates");

    [Fact]
    public void Image_comes_first_if_only_the_running_Consul_rejects_the_other_settings()
    {
        UpgradeOrder order = UpgradeOrder.Choose(Present, ("consul:2.1.1", null));

        Assert.Contains("feature_gates", order.ImageFirstReason, StringComparison.Ordinal);
        Assert.Null(order.Risk);
    }

    [Fact]
    public void Risk_quotes_both_versions_if_no_order_is_safe()
    {
        UpgradeOrder order = UpgradeOrder.Choose(Present, ("consul:2.1.1", "invalid config key ui_dir"));

        Assert.Null(order.ImageFirstReason);
        Assert.Matches("feature_gates.*ui_dir", order.Risk);
    }
}
