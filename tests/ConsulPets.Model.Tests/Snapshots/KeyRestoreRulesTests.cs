using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Snapshots;

public sealed class KeyRestoreRulesTests
{
    [Theory]
    [InlineData("a/*", "a/b/\nc", true)]
    [InlineData("a?", "ab", true)]
    [InlineData("a`*", "a*", true)]
    [InlineData("a`*", "ab", false)]
    [InlineData("a`b[\\", "a`b[\\", true)]
    [InlineData("a[1]", "a1", false)]
    [InlineData("a", "a\n", false)]
    [InlineData("a*", "A", false)]
    public void Pattern_selects_only_what_it_names(string pattern, string key, bool matches) =>
        Assert.Equal(matches, new KeyPattern(pattern).Matches(key));

    [Theory]
    [InlineData("/a")]
    [InlineData("a//b")]
    [InlineData("a/../b")]
    [InlineData("a%2Fb")]
    [InlineData("a ")]
    public void Name_that_a_URL_would_change_needs_a_transaction(string name)
    {
        Assert.Equal(KeyState.New, KeyRestoreRules.Compare(new(name, new byte[390_000]), null));
        Assert.Equal(KeyState.Unsupported, KeyRestoreRules.Compare(new(name, new byte[400_000]), null));
    }

    [Fact]
    public void Write_whose_response_was_lost_is_not_a_conflict() =>
        Assert.Equal(KeyState.Restored, KeyRestoreRules.ClassifyRejection(new("a", [1]), new("a", [1]) { Index = 5 }));
}
