using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads the usage of servers from the kernel, so it needs neither Consul nor a metrics server.</summary>
internal static class UsageReader
{
    // A command in a throttled container is slow.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>Returns the servers with their limits, and with their usage if it can be read.</summary>
    public static async Task<ConsulPetUsage[]> ReadAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        ConsulPet[] servers,
        CancellationToken cancellationToken
    )
    {
        Dictionary<string, ObservedPod> pods = set.Pods.ToDictionary(static pod => pod.Name);
        string script = ShellScript.ReadWithoutComments("usage.sh");
        ServerResults<ContainerUsage> results = await cluster.ReadFromPodsAsync(
            servers.Select(server => pods[server.Name]).Where(static pod => pod.Running),
            RunScriptAsync,
            cancellationToken,
            Timeout
        );
        if (results.FirstFailure is { } failure)
        {
            string names = Phrases.List([.. results.Unread.Select(static server => server.Pod)]);
            string advice = failure.Advice.Format(set.Workload.Scope);
            cluster.OnWarning?.Invoke($"Cannot read the usage of {names}. {failure.Message} {advice}");
        }

        var outputs = results.Items.ToDictionary(static usage => usage.Pod.Name, static usage => usage.Output);
        return [.. servers.Select(server => Parse(server, pods[server.Name], outputs.GetValueOrDefault(server.Name)))];

        async Task<ContainerUsage?> RunScriptAsync(ObservedPod pod, CancellationToken deadline)
        {
            PodCommand command = cluster.CreatePodCommand(set.Workload, pod);
            return new ContainerUsage(pod, await command.ReadAsync(["sh", "-c", script, pod.DataFolder], deadline));
        }
    }

    /// <param name="output">The output of usage.sh. Null if it has not run.</param>
    public static ConsulPetUsage Parse(ConsulPet server, ObservedPod pod, string? output)
    {
        output ??= string.Empty;
        ObservedDisk? disk = CapacityReader.ParseDisks(pod.Name, pod.DataFolder, output).FirstOrDefault();
        JsonElement resources = JsonSerializer.Deserialize<JsonElement>(pod.Resources);
        return new ConsulPetUsage(server)
        {
            Memory = ParseMemory(output),
            MemoryLimit = pod.MemoryLimit?.Bytes,
            Cpu = ParseCpu(output),
            CpuLimit = (double?)Quantity.Parse(resources.TextOrNull("limits", "cpu")),
            Disk = disk?.Size - disk?.Free,
            DiskLimit = disk?.Size,
        };
    }

    // The kernel drops inactive files before it kills a process.
    private static long? ParseMemory(string output)
    {
        double[] usage = FindNumbers(output, "memory.current:", "memory/memory.usage_in_bytes:");
        double[] cache = FindNumbers(output, "memory.stat:inactive_file ", "memory/memory.stat:total_inactive_file ");
        return usage is [var bytes] ? (long)Math.Max(0, bytes - cache.Sum()) : null;
    }

    private static double? ParseCpu(string output)
    {
        double[] seconds =
        [
            .. FindNumbers(output, "cpu.stat:usage_usec ").Select(static microseconds => microseconds / 1e6),
            .. FindNumbers(output, "cpuacct/cpuacct.usage:").Select(static nanoseconds => nanoseconds / 1e9),
        ];
        if (seconds is not [var before, var after] || FindNumbers(output, "/proc/uptime:") is not [var start, var end])
        {
            return null;
        }

        return end > start ? Math.Round((after - before) / (end - start), 3) : null;
    }

    private static double[] FindNumbers(string output, params string[] prefixes)
    {
        string pattern = $@"^(?:{string.Join('|', prefixes.Select(Regex.Escape))})([0-9]+(?:\.[0-9]+)?)";
        return
        [
            .. from match in Regex.Matches(output, pattern, RegexOptions.Multiline)
            select double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture),
        ];
    }
}
