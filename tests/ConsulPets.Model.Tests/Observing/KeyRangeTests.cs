namespace ConsulPets.Model.Tests.Observing;

public class KeyRangeTests
{
    [Fact]
    public void Few_keys_need_one_request() => Assert.Equal([new(string.Empty, IsPrefix: true)], KeyRange.Covering(["a", "b/c"]));

    [Fact]
    public void No_range_has_more_than_a_tenth_of_many_keys()
    {
        string[] names = [.. Enumerable.Range(0, 5000).Select(static key => $"vault/logical/{key}"), "vault/", "vault"];
        IReadOnlyList<KeyRange> ranges = KeyRange.Covering(names);
        Assert.All(ranges, range => Assert.InRange(names.Count(name => Contains(range, name)), 1, 500));
        Assert.InRange(ranges.Count, 10, 100);
    }

    [Theory]
    [InlineData("ab/")]
    [InlineData("ab/.")]
    [InlineData("aaaaaaaaaaaaaaaaaaaabbbbbbbbbbbbbb/. ?%ü")]
    public void Each_key_is_in_one_range_that_a_URL_does_not_change(string letters)
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var random = new Random(seed);
            string[] names = [.. Enumerable.Range(0, 400).Select(_ => $"k{new string(random.GetItems<char>(letters, random.Next(8)))}").Distinct()];
            IReadOnlyList<KeyRange> ranges = KeyRange.Covering(names);
            Assert.All(names, name => Assert.Single(ranges, range => Contains(range, name)));
            Assert.All(ranges, static range => Assert.DoesNotMatch(@"[^abk/.]|[/.][/.]", range.Start));
        }
    }

    private static bool Contains(KeyRange range, string name) => range.IsPrefix ? name.StartsWith(range.Start, StringComparison.Ordinal) : name == range.Start;
}
