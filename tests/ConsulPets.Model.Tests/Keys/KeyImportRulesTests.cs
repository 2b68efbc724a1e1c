using ConsulPets.Keys;

namespace ConsulPets.Model.Tests.Keys;

public sealed class KeyImportRulesTests
{
    [Theory]
    [InlineData("shop", "shop/")]
    [InlineData("/shop/", "shop/")]
    [InlineData(null, "")]
    public void Prefix_is_a_folder(string? text, string expected) =>
        Assert.Equal(expected, KeyImportRules.ParsePrefix(text));

    [Theory]
    [InlineData("/")]
    [InlineData("apps//")]
    [InlineData("shop/*")]
    [InlineData("shop\\")]
    [InlineData("shop ")]
    public void Prefix_that_looks_like_a_mistake_is_refused(string text) =>
        Assert.Throws<ConsulPetsException>(() => KeyImportRules.ParsePrefix(text));

    [Theory]
    [InlineData("shop/", "shop/old", false, "Removed")]
    [InlineData("shop/", "shop/old", true, null)]
    [InlineData("shop/", "shop/db/.lock", false, null)]
    [InlineData("shop/", "shop/.cache/a", false, null)]
    [InlineData(".shop/", ".shop/old", false, "Removed")]
    public void Key_that_is_gone_is_removed_unless_it_is_locked_or_has_a_leading_dot(
        string prefix,
        string name,
        bool isLocked,
        string? expected
    ) => Assert.Equal(expected, Compare(Source(prefix), new KeyEntry(name, []) { IsLocked = isLocked })?.ToString());

    [Fact]
    public void Flags_count_only_if_the_source_has_them()
    {
        var currentKey = new KeyEntry("a", [1]) { Flags = 7 };

        Assert.Null(Compare(Source(string.Empty, new KeyEdit("a", [1])), currentKey));
        Assert.Equal(ConsulKeyChange.Changed, Compare(Source(string.Empty, new KeyEdit("a", [1], 0)), currentKey));
    }

    [Fact]
    public void Prune_needs_a_prefix_and_a_key()
    {
        Assert.Throws<ConsulPetsException>(() => KeyImportRules.RequireCanPrune(Source("shop/")));
        Assert.Throws<ConsulPetsException>(() => KeyImportRules.RequireCanPrune(Source("", new KeyEdit("a", []))));
    }

    [Fact]
    public void Oversized_values_come_first_and_deletions_last()
    {
        KeyDifference[] differences =
        [
            new(ConsulKeyChange.Removed, new KeyEdit("a")),
            new(ConsulKeyChange.Added, new KeyEdit("b", [])),
            new(ConsulKeyChange.Changed, new KeyEdit("c", new byte[600_000])),
        ];

        Assert.Equal(["c", "b", "a"], KeyImportRules.OrderEdits(differences).Select(static edit => edit.Name));
    }

    private static ConsulKeyChange? Compare(KeySource source, KeyEntry currentKey) =>
        KeyImportRules.Compare(source, currentKey, DataLocation.Default)?.Change;

    private static KeySource Source(string prefix, params KeyEdit[] keys) =>
        new("file", prefix, keys.ToDictionary(static key => key.Name));
}
