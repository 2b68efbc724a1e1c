using ConsulPets.Engine.Diagnostics;

namespace ConsulPets.Engine.Tests.Diagnostics;

public sealed class UsageReaderTests : FakeClusterTest
{
    private const string Disk = "/dev/vdb 1000 250 700 27% /consul/data\n";

    private const string Version1 = """
        /proc/uptime:10.00 3.00
        cpuacct/cpuacct.usage:1000000000
        /proc/uptime:12.00 4.00
        cpuacct/cpuacct.usage:1500000000
        memory/memory.usage_in_bytes:9000
        memory/memory.stat:inactive_file 1000
        memory/memory.stat:total_inactive_file 1000
        """;

    private const string Version2 = """
        /proc/uptime:10.00 3.00
        cpu.stat:usage_usec 1000000
        cpu.stat:user_usec 5
        /proc/uptime:12.00 4.00
        cpu.stat:usage_usec 1500000
        memory.current:9000
        memory.stat:inactive_file 1000
        """;

    [Theory]
    [InlineData(Version1, 8000L, 0.25)]
    [InlineData(Version2, 8000L, 0.25)]
    [InlineData("/proc/uptime:10.00 3.00\n/proc/uptime:11.00 3.00", null, null)]
    public async Task Usage_comes_from_either_version_of_control_groups(string output, long? memory, double? cpu)
    {
        PetSetObservation set = await Lab.ObserveAsync();

        ConsulPetUsage usage = UsageReader.Parse(set.ToPets()[0], set.Pods[0], Disk + output);

        Assert.Equal((memory, cpu, 300 * 1024, 1000 * 1024), (usage.Memory, usage.Cpu, usage.Disk, usage.DiskLimit));
    }
}
