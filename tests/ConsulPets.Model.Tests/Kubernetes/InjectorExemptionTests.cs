namespace ConsulPets.Model.Tests;

public class InjectorExemptionTests
{
    [Theory]
    [InlineData("app", "In", "consul", true)]
    [InlineData("app", "NotIn", "consul", true)]
    [InlineData("app", "Exists", "", true)]
    [InlineData("app", "In", "shop", false)]
    [InlineData("team", "In", "platform", false)]
    public void Label_conflicts_only_if_it_changes_what_an_object_selects(
        string key,
        string comparison,
        string value,
        bool conflicts
    )
    {
        var selector = new LabelSelector(new Dictionary<string, string>(), [new(key, comparison, [value])]);
        var exemption = new InjectorExemption("consul", [new PodSelection("NetworkPolicy", "egress", selector)]);

        string? conflict = exemption.FindConflict(new Dictionary<string, string> { ["team"] = "platform" });

        Assert.Equal(conflicts, conflict is not null);
    }
}
