using System.Globalization;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text.Json;
using ConsulPets.Benchmarks.Hosting;
using ConsulPets.Benchmarks.Measuring;

namespace ConsulPets.Benchmarks.Rows;

/// <summary>
/// Compares the data of three servers with 100 MB, and with a tenth of that. Each comparison runs in a new pwsh.
/// </summary>
internal static class DataRows
{
    // With its name and its indexes, such a key takes 1,000 bytes of a snapshot.
    private const int ValueBytes = 900;
    private const int KeysInTransaction = 64;

    public static async Task MeasureAsync()
    {
        await using BenchmarkSandbox sandbox = await BenchmarkSandbox.StartAsync();
        using var session = new WarmSession();
        string connection = $"-KubeConfig '{sandbox.KubeConfig}'";
        string image = await SandboxRows.GetConsulImageAsync(sandbox);
        session.Run($"New-ConsulPetSet consul {connection} -Image {image} -Insecure -Wait");
        object leaderIP = session.Run($"(Get-ConsulPet {connection} | Where-Object RaftRole -eq Leader).PodIP").Objects[
            0
        ];
        string server = $"http://{leaderIP}:8500";
        string[] saveArguments =
        [
            "snapshot",
            "save",
            $"-http-addr={server}",
            Path.Combine(Settings.TempFolder, "consul.snap"),
        ];
        Report.PrintHeading("The check Data");
        foreach ((int firstKey, int keys) in new[] { (0, 10_000), (10_000, 100_000) })
        {
            await FillAsync(server, firstKey, keys);
            IReadOnlyList<double[]> medians = await Alternation.MeasureMediansAsync(
                Settings.Runs,
                new Candidate("reference", async () =>
                    [(await ChildProcess.RunAsync(Settings.Consul!, saveArguments)).Milliseconds]
                ),
                new Candidate("module", () => CheckAsync(connection))
            );
            string load = (await File.ReadAllTextAsync("/proc/loadavg")).Split(' ')[0];
            string size = FormattableString.Invariant($"{keys / 1000} MB in {keys:N0} keys");
            Report.Print(new Row($"the check Data, {size}", "consul snapshot save", medians[0][0], medians[1][0], 3));
            Report.Print(
                new Row(
                    $"all of Test-ConsulPetSet -Deep, {size}",
                    "consul snapshot save",
                    medians[0][0],
                    medians[1][1],
                    null
                )
                {
                    Note = FormattableString.Invariant($"a peak of {medians[1][2]:0} MB (goal: 300 MB), load {load}"),
                }
            );
        }
    }

    // Returns the milliseconds of the check and of the whole command, and the peak memory of the process in MB.
    private static async Task<double[]> CheckAsync(string connection)
    {
        string script = $$"""
            $ErrorActionPreference = 'Stop'
            Import-Module '{{Settings.Manifest}}'
            $time = Measure-Command { $output = Test-ConsulPetSet consul {{connection}} -Deep -Verbose 4>&1 }
            $check = $output | Where-Object Name -eq Data
            if ($check.Result -ne 'Passed' -or "$($output.Message)" -notmatch 'compared \d+ items of 3 servers in ([\d.]+)') { throw $check.Detail }
            "$(1000 * $Matches[1]) $($time.TotalMilliseconds) $((Get-Process -Id $PID).PeakWorkingSet64 / 1e6)"
            """;
        ChildResult result = await ChildProcess.RunAsync(
            "dotnet",
            ["pwsh", "-NoProfile", "-NonInteractive", "-Command", script]
        );
        return
        [
            .. result
                .Output.Trim()
                .Split('\n')[^1]
                .Split(' ')
                .Select(static figure => double.Parse(figure, CultureInfo.InvariantCulture)),
        ];
    }

    // Base64, because Consul's snapshots of random text are a little smaller than the text, as those of real data are.
    private static async Task FillAsync(string server, int firstKey, int end)
    {
        using var client = new HttpClient(new HttpClientHandler { UseProxy = false }) { BaseAddress = new Uri(server) };
        foreach (int[] keys in Enumerable.Range(firstKey, end - firstKey).Chunk(KeysInTransaction))
        {
            var operations = keys.Select(static key => new
            {
                KV = new
                {
                    Verb = "set",
                    Key = FormattableString.Invariant($"bench/app-{key % 50}/setting-{key}"),
                    Value = System.Text.Encoding.ASCII.GetBytes(
                        Convert.ToBase64String(RandomNumberGenerator.GetBytes(ValueBytes * 3 / 4))
                    ),
                },
            });
            using HttpResponseMessage response = await client.PutAsJsonAsync(
                "/v1/txn",
                operations,
                JsonSerializerOptions.Default
            );
            response.EnsureSuccessStatusCode();
        }
    }
}
