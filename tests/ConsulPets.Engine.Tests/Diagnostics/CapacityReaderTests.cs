using ConsulPets.Engine.Diagnostics;

namespace ConsulPets.Engine.Tests.Diagnostics;

public class CapacityReaderTests
{
    private const string Header = "Filesystem           1024-blocks    Used Available Capacity Mounted on\n";
    private const string Data = Header + "/dev/sdb              10218772     900  10201488   0% /consul/data\n";
    private static readonly ObservedDisk Volume = new("consul-0", "/consul/data", 10218772L * 1024, 10201488L * 1024);

    [Theory]
    [InlineData("0701F40A:2134 0902F40A 200")]
    [InlineData("0000000000000000FFFF00000701F40A:2134 0000000000000000FFFF00000902F40A 200")]
    public void Connections_to_the_address_of_the_Pod_are_counted_for_each_client(string line)
    {
        var pod = new ObservedPod
        {
            Name = "consul-0",
            Uid = "a",
            Phase = "Running",
            Ready = true,
            Running = true,
            Image = "consul",
            PodIP = "10.244.1.7",
            ConsulPort = new("http", 8500),
            Created = default,
        };
        var usage = new ContainerUsage(pod, $"{Data}nr_periods 30\nnr_throttled 7\n{line}\n0801F40A:2134 0902F40A 9\n");

        Assert.Equal([new("consul-0", 8500, "10.244.2.9", 200)], usage.Clients);
        Assert.Equal([new("consul-0", 30, 7)], usage.Counters);
    }

    [Fact]
    public void One_file_system_is_listed_once() =>
        Assert.Equal([Volume], CapacityReader.ParseDisks("consul-0", "/consul/data", Data + Data));

    [Fact]
    public void Raft_folder_can_be_another_file_system() =>
        Assert.Equal(
            [Volume, new("consul-0", "/consul/data/raft", 200 << 20, 0, IsDataFolder: false)],
            CapacityReader.ParseDisks(
                "consul-0",
                "/consul/data",
                $"{Data}{Header}tmpfs 204800 204800 0 100% /consul/data/raft\n"
            )
        );

    [Theory]
    [InlineData("")]
    [InlineData(Header + "fuse 0 0 0 0% /consul/data\n")]
    [InlineData(Header + "fuse - - - - /consul/data\n")]
    public void File_system_without_figures_is_not_full(string output) =>
        Assert.Empty(CapacityReader.ParseDisks("consul-0", "/consul/data", output));
}
