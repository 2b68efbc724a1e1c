using System.Globalization;
using System.Text.RegularExpressions;

namespace ConsulPets.Model.Tests.Observing;

public class MemoryBudgetTests
{
    private const long Mi = 1 << 20;

    private static readonly ReadSize Catalog = new(30 * Mi);

    [Theory]
    [InlineData(269, 488, 560, "", "", false)]
    [InlineData(269, 488, 1024, "", "", true)]
    [InlineData(480, 500, 800, "", "", true)] // Much garbage, but the server has never been near its limit
    [InlineData(100, 900, 560, "", "", true)] // A past peak
    [InlineData(269, 523, 560, "450MiB", "", true)]
    [InlineData(269, 523, 560, "1GiB", "", false)]
    [InlineData(440, 523, 560, "450MiB", "", false)]
    [InlineData(269, 488, 560, "", "25", true)]
    [InlineData(100, 900, 1024, "", "off", false)]
    public void Read_needs_room_above_what_the_garbage_collector_allows(
        long heap,
        long reserved,
        long limit,
        string soft,
        string percent,
        bool fits
    ) =>
        Assert.Equal(
            fits,
            Room(heap, reserved)
                .GetFreeMemory(MemoryLimit.FromEnvironment(limit * Mi, name => name == "GOGC" ? percent : soft))
                >= Catalog.Memory
        );

    [Fact]
    public void Small_reads_add_up_before_the_metrics_show_them()
    {
        MemoryBudget room = Room(300, 340);
        var piece = new ReadSize(Mi);
        int reads = 0;
        for (; reads < 1000 && room.GetFreeMemory(new(560 * Mi)) >= piece.Memory; reads++)
        {
            room = room.AfterRead(piece);
        }

        Assert.InRange(reads, 50, 70);
    }

    [Fact]
    public void Garbage_no_longer_counts_after_two_collections()
    {
        MemoryBudget room = Room(400, 490).AfterRead(new(100 * Mi));
        room = room.WithLoad(room.InitialLoad with { Collections = 1 });
        Assert.False(room.GetFreeMemory(new(800 * Mi)) >= Catalog.Memory);
        Assert.True(
            room.WithLoad(room.InitialLoad with { Collections = 2 }).GetFreeMemory(new(800 * Mi)) >= Catalog.Memory
        );
    }

    [Fact]
    public void Full_server_still_returns_a_short_list() =>
        Assert.True(Room(450, 550).GetFreeMemory(new(560 * Mi)) >= new ReadSize(100_000).Memory);

    [Fact]
    public void Suggested_limit_has_room_for_any_number_of_reads()
    {
        MemoryBudget room = Room(269, 488);
        string advice = $"{room.CreateRefusal("consul-0", new(560 * Mi), Catalog).Advice}";
        long limit = long.Parse(Regex.Match(advice, @"\d+(?=Mi)").Value, CultureInfo.InvariantCulture) * Mi;
        Assert.True(room.AfterRead(new(10_000 * Mi)).GetFreeMemory(new(limit)) >= Catalog.Memory);
    }

    private static MemoryBudget Room(long heap, long reserved) => new(new("consul-0", heap * Mi, reserved * Mi));
}
