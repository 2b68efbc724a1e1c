using System.Security.Cryptography;
using ConsulPets.Benchmarks.Hosting;
using ConsulPets.Benchmarks.Measuring;

namespace ConsulPets.Benchmarks.Rows;

/// <summary>Saves a snapshot with 100 MB of keys.</summary>
internal static class SnapshotRows
{
    private const int Keys = 210;
    private const int KeyBytes = 375_000;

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
        string leader = $"http://{leaderIP}:8500";
        await FillAsync(leader);
        string saveCommand =
            $"Save-ConsulSnapshot consul {connection} -Path "
            + $"'{Path.Combine(Settings.TempFolder, "module.snap")}' -Force";
        string[] arguments =
        [
            "snapshot",
            "save",
            $"-http-addr={leader}",
            Path.Combine(Settings.TempFolder, "consul.snap"),
        ];
        IReadOnlyList<double[]> medians = await Alternation.MeasureMediansAsync(
            Settings.Runs,
            new Candidate("reference", async () =>
                [(await ChildProcess.RunAsync(Settings.Consul!, arguments)).Milliseconds]
            ),
            new Candidate("module", () => Task.FromResult(new[] { session.Time(saveCommand) }))
        );
        Report.PrintHeading("Snapshots");
        Report.Print(
            new Row("Save-ConsulSnapshot, 100 MB", "consul snapshot save", medians[0][0], medians[1][0], 0.85)
            {
                Note = FormattableString.Invariant($"{Environment.WorkingSet / 1e6:0} MB of memory"),
            }
        );
    }

    // Base64, because Consul's snapshots of random text are a little smaller than the text, as those of real data are.
    private static async Task FillAsync(string server)
    {
        using var client = new HttpClient { BaseAddress = new Uri(server) };
        for (int key = 0; key < Keys; key++)
        {
            using var value = new StringContent(Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes)));
            using HttpResponseMessage response = await client.PutAsync(
                new Uri($"/v1/kv/bench/{key}", UriKind.Relative),
                value
            );
            response.EnsureSuccessStatusCode();
        }
    }
}
