using ConsulPets.Engine.Snapshots;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Tests.Snapshots;

public class SnapshotItemsTests
{
    [Theory]
    [InlineData("consul-1.22")]
    [InlineData("consul-2.1")]
    public async Task Each_record_of_a_recorded_snapshot_has_a_group_and_named_ones_have_a_name(string version)
    {
        string path = Path.Combine(AppContext.BaseDirectory, "Recorded", version, "snapshot.snap");
        (List<SnapshotItem> measured, List<SnapshotItem> compared) = ([], []);
        SnapshotContent content = await SnapshotFile.ReadAsync(path, CancellationToken.None);
        await SnapshotItems.ReadAsync(
            path,
            path,
            forComparing: false,
            measured.Add,
            static _ => { },
            CancellationToken.None
        );
        await SnapshotItems.ReadAsync(
            path,
            path,
            forComparing: true,
            compared.Add,
            static _ => { },
            CancellationToken.None
        );

        Assert.Equal(
            (content.Records.Values.Sum(), content.Services),
            (measured.Count, measured.Count(static item => item.Kind == "Service"))
        );
        Assert.Equal(
            content.Count(SnapshotRecordType.Key),
            compared.Count(static item => item.Kind == SnapshotItem.Key)
        );
        Assert.Contains(compared, static item => item is { Kind: "Service", Name: "consul" });
        Assert.DoesNotContain(compared, static item => item is { Name: "" } or { Fingerprint: 0 });
    }

    [Fact]
    public async Task Other_protocol_in_proxy_defaults_is_a_change()
    {
        List<SnapshotItem> items = [];
        foreach (string protocol in (string[])["http", "grpc"])
        {
            string path = Path.Combine(
                AppContext.BaseDirectory,
                "Recorded",
                "consul-2.1",
                $"proxy-defaults-{protocol}.snap"
            );
            await SnapshotItems.ReadAsync(
                path,
                path,
                forComparing: true,
                items.Add,
                static _ => { },
                CancellationToken.None
            );
        }

        items.RemoveAll(static item => item.Kind != "ConfigEntry");
        Assert.Equal(["proxy-defaults/global", "proxy-defaults/global"], items.Select(static item => item.Name));
        Assert.NotEqual(items[0].Fingerprint, items[1].Fingerprint);
    }

    // Maps in another order, a new empty field, another width of a number; then values that differ.
    [Theory]
    [InlineData("82A16101A16202", "82A16202A16101", true)]
    [InlineData("81A16101", "83A16101A162A0A16390", true)]
    [InlineData("05", "CD0005", true)]
    [InlineData("82A16101A16202", "82A16102A16201", false)]
    [InlineData("920102", "920201", false)]
    [InlineData("81A161C2", "81A161C3", false)]
    [InlineData("A100", "A20000", false)]
    public void Fingerprint_depends_only_on_the_content(string content, string other, bool isSame) =>
        Assert.Equal(isSame, Fingerprint(content) == Fingerprint(other));

    [Fact]
    public void Items_that_wait_in_files_return_in_order()
    {
        SnapshotItem[] items =
        [
            .. Enumerable
                .Range(0, 1000)
                .Select(static number => new SnapshotItem(
                    "Key",
                    $"ü{number * 7919 % 1000:000}",
                    number,
                    5,
                    "a/b",
                    "text"
                )),
        ];
        using var sorted = new SortedItems(runBytes: 10_000);
        Array.ForEach(items, sorted.Add);
        Assert.Equal(
            items.OrderBy(static item => item.Name, StringComparer.Ordinal),
            sorted.Read(CancellationToken.None)
        );
    }

    private static ulong Fingerprint(string hex) =>
        new MessagePackReader(
            new MemoryStream(Convert.FromHexString(hex)),
            16,
            CancellationToken.None
        ).ReadFingerprint();
}
