using System.Text;
using ConsulPets.Keys;

namespace ConsulPets.Model.Tests.Keys;

public sealed class KeyLinesTests
{
    [Theory]
    [InlineData("a\nb\nc\nd\n", "a\nx\nc\nd\ne\n", "- b|+ x|+ e")]
    [InlineData("a\nb\nc", "b\nc\na", "- a|+ a")]
    [InlineData("a\na", "a", "- a")]
    [InlineData(null, "a\nb", "+ a|+ b")]
    [InlineData("a", null, "- a")]
    [InlineData("a\r\nb", "a\nb\n", "(only line breaks or invisible characters differ)")]
    [InlineData("a", "\0", "(the value is binary)")]
    [InlineData("password: hunter2\na", "password: hunter3\nb", "- a|+ b|(hidden text differs)")]
    [InlineData("password=hunter2", "password=[hidden]", "(hidden text differs)")]
    [InlineData(null, "-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----", "+ [hidden]")]
    public void Lines_that_differ_are_shown_without_secrets(string? oldValue, string? newValue, string expected) =>
        Assert.Equal(expected.Split('|'), Compare("shop/data", oldValue, newValue));

    [Fact]
    public void Value_of_a_key_with_a_secret_name_is_hidden() =>
        Assert.Equal(["(the value is hidden)"], Compare("shop/passwords/db", "hunter2", "hunter3"));

    [Theory]
    [InlineData(3_000, "(too many lines differ to show them)")]
    [InlineData(70_000, "(the value is too large to show)")]
    public void Large_difference_has_only_a_note(int lineCount, string expected)
    {
        Assert.Equal([expected], Compare("shop/data", Repeat("a\n"), Repeat("b\n")));

        string Repeat(string line) => string.Concat(Enumerable.Repeat(line, lineCount));
    }

    [Fact]
    public void Other_flags_are_named() =>
        Assert.Equal(
            ["(the flags change from 0 to 7)"],
            KeyLines.Compare(new KeyEdit("a", [1], Flags: 7), new KeyEntry("a", [1]))
        );

    private static IReadOnlyList<string> Compare(string name, string? oldValue, string? newValue) =>
        KeyLines.Compare(
            new KeyEdit(name, newValue is null ? null : Encoding.UTF8.GetBytes(newValue)),
            oldValue is null ? null : new KeyEntry(name, Encoding.UTF8.GetBytes(oldValue))
        );
}
