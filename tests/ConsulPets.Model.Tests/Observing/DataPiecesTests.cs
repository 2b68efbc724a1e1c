namespace ConsulPets.Model.Tests.Observing;

public class DataPiecesTests
{
    private const long Mi = 1 << 20;
    private const long LargestValue = 512 << 10;

    [Fact]
    public void Few_keys_need_one_request() =>
        Assert.Equal(
            [new(string.Empty, IsPrefix: true, 2)],
            new KeyBatches(["a", "b/c"], LargestValue).GetNextBatch(100 * Mi)
        );

    [Fact]
    public void Selection_stays_within_the_listed_range_and_skips_a_batch_without_a_match()
    {
        var batches = new KeyBatches(["app/a", "app/b"], LargestValue);
        KeyRange scope = KeyRange.Around("app/");

        Assert.Equal([scope], batches.SelectNext(100 * Mi, scope, static name => name == "app/b").Ranges);
        Assert.True(batches.SelectNext(100 * Mi, scope, static _ => false) is { Ranges: [], KeyCount: 2 });
    }

    [Theory]
    [InlineData("app/.lock")]
    [InlineData(".keep")]
    [InlineData("app//x")]
    [InlineData("app/ ü?")]
    public void One_unusual_name_does_not_enlarge_a_piece(string name)
    {
        string[] names = [.. Enumerable.Range(0, 1000).Select(static key => $"app/{key:000}"), name];
        List<string[]> pieces = Pieces(names, long.MaxValue, static _ => 100_000);
        Assert.All(pieces, static piece => Assert.InRange(piece.Length * 100_000L, 0, ReadSize.BatchBytes));
        Assert.Empty(names[..^1].Except(pieces.SelectMany(static piece => piece)));
        Assert.InRange(pieces.Count, 1, 50);
    }

    [Fact]
    public void Large_values_after_small_ones_fit_into_the_spare_memory()
    {
        string[] names = [.. Enumerable.Range(0, 2000).Select(static key => $"{(key < 1800 ? "a" : "large")}/{key}")];
        Assert.All(Pieces(names, 100 * Mi, Size), static piece =>
            Assert.InRange(new ReadSize(piece.Sum(Size)).Memory, 1, 100 * Mi)
        );

        static long Size(string name) => name[0] == 'a' ? 100 : LargestValue;
    }

    [Theory]
    [InlineData("ab/")]
    [InlineData("ab/.")]
    [InlineData("aaaabbbb/. ?%ü\n")]
    public void Each_key_that_a_URL_can_name_is_in_exactly_one_range(string letters)
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var random = new Random(seed);
            string[] names =
            [
                .. Enumerable
                    .Range(0, 400)
                    .Select(_ => new string(random.GetItems<char>(letters, 1 + random.Next(7))))
                    .Distinct(),
            ];
            string[] read = [.. Pieces(names, 50 * Mi, static _ => 1).SelectMany(static piece => piece)];
            Assert.Distinct(read);
            Assert.All(names.Except(read), static name => Assert.Matches(@"^[/ ]| $|//|(^|/)\.\.?(/|$)|\n", name));
        }
    }

    [Fact]
    public void Pieces_of_the_catalog_shrink_if_the_nodes_are_larger_than_expected()
    {
        var pieces = new NodeBatches(
            [.. Enumerable.Range(0, 100).Select(static node => $"n{node}")],
            ExpectedBytes: 10 * Mi
        );
        int first = pieces.GetNextBatch().Count;
        Assert.InRange(first, 1, 5);
        Assert.InRange(pieces.Advance(first, first * Mi).GetNextBatch().Count, 3, 4);
    }

    [Fact]
    public void Any_node_can_have_the_rest_of_the_catalog() =>
        Assert.Equal(29 * Mi, new NodeBatches(["a", "b", "k8s-sync"], 30 * Mi).Advance(1, Mi).EstimateSize(1).Bytes);

    [Fact]
    public void Filter_for_many_nodes_fits_into_a_URL()
    {
        var pieces = new NodeBatches(
            [.. Enumerable.Range(0, 5000).Select(static node => $"ip-{node}.eu.compute.internal")],
            Mi
        );
        Assert.InRange(Uri.EscapeDataString(NodeBatches.CreateFilter(pieces.GetNextBatch())).Length, 1000, 7000);
    }

    // Returns the keys that Consul would return for each piece.
    private static List<string[]> Pieces(string[] names, long spare, Func<string, long> size)
    {
        var all = new List<string[]>();
        var pieces = new KeyBatches([.. names.Order(StringComparer.Ordinal)], LargestValue);
        while (pieces.ReadCount < names.Length)
        {
            IReadOnlyList<KeyRange> ranges = pieces.GetNextBatch(spare);
            Assert.All(ranges, static range => Assert.DoesNotMatch(@"^/|//|(^|/)\.\.?(/|$)|[ ?\n]", range.Path));
            all.Add([.. ranges.SelectMany(range => names.Where(range.Contains))]);
            pieces = pieces.Advance(Math.Max(1, ranges.Sum(static range => range.Count)), all[^1].Sum(size));
        }

        return all;
    }
}
