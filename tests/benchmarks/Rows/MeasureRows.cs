using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ConsulPets.Benchmarks.Hosting;
using ConsulPets.Benchmarks.Measuring;

namespace ConsulPets.Benchmarks.Rows;

/// <summary>
/// Measures and compares generated snapshots. Each key has a prefix of its own, and the keys are not sorted.
/// </summary>
internal static class MeasureRows
{
    public static async Task MeasureAsync()
    {
        Report.PrintHeading("Contents of snapshots");
        await CompareWithConsulAsync("1,000 keys", WriteSnapshot("large", 1000, 100_000));
        await CompareWithConsulAsync("200,000 keys", WriteSnapshot("many", 200_000, 380));
        foreach (int keys in (int[])[200_000, 2_000_000])
        {
            (string olderFile, string newerFile) = (
                WriteSnapshot("older", keys, 8),
                WriteSnapshot("newer", keys + 1000, 8)
            );
            await MeasureInNewProcessAsync($"Measure-ConsulSnapshot '{newerFile}' -Since '{olderFile}'", keys);
            await MeasureInNewProcessAsync($"Compare-ConsulSnapshot '{olderFile}' '{newerFile}'", keys);
        }
    }

    private static async Task CompareWithConsulAsync(string keys, string file)
    {
        using var session = new WarmSession();
        string command = $"Measure-ConsulSnapshot '{file}'";
        string[] arguments = ["snapshot", "inspect", "-kvdetails", "-format=json", file];
        ChildResult inspection = await ChildProcess.RunAsync(Settings.Consul!, arguments);
        long consulTotal = JsonSerializer
            .Deserialize<JsonElement>(inspection.Output)
            .GetProperty("TotalSizeKV")
            .GetInt64();
        long moduleTotal = session
            .Run($"({command}).Size")
            .Objects.Sum(static size => long.Parse($"{size}", CultureInfo.InvariantCulture));
        IReadOnlyList<double[]> medians = await Alternation.MeasureMediansAsync(
            Settings.Runs,
            new Candidate("reference", async () =>
                [(await ChildProcess.RunAsync(Settings.Consul!, arguments)).Milliseconds]
            ),
            new Candidate("module", () => Task.FromResult(new[] { session.Time(command) }))
        );
        Report.Print(
            new Row(
                $"Measure-ConsulSnapshot, 100 MB in {keys}",
                "consul snapshot inspect -kvdetails",
                medians[0][0],
                medians[1][0],
                1
            )
            {
                Note = FormattableString.Invariant($"totals: {consulTotal} and {moduleTotal} bytes"),
            }
        );
    }

    private static async Task MeasureInNewProcessAsync(string command, int keys)
    {
        string script = $$"""
            $ErrorActionPreference = 'Stop'
            Import-Module '{{Settings.Manifest}}'
            $time = Measure-Command { $null = {{command}} }
            "$([int]$time.TotalMilliseconds) $([int]((Get-Process -Id $PID).PeakWorkingSet64 / 1e6))"
            """;
        ChildResult result = await ChildProcess.RunAsync(
            "dotnet",
            ["pwsh", "-NoProfile", "-NonInteractive", "-Command", script]
        );
        string[] figures = result.Output.Trim().Split('\n')[^1].Split(' ');
        string name = FormattableString.Invariant($"{command.Split(' ')[0]}, twice {keys:N0} keys");
        Report.Print(
            new Row(name, "-", null, double.Parse(figures[0], CultureInfo.InvariantCulture), null)
            {
                Note = $"a peak of {figures[1]} MB (goal: 300 MB)",
            }
        );
    }

    private static string WriteSnapshot(string name, int keys, int valueBytes)
    {
        using var state = new MemoryStream();
        state.Write([0x81, .. PackString("LastIndex"), 1]);
        for (int key = 0; key < keys; key++)
        {
            string prefix = Convert.ToHexStringLower(SHA256.HashData(BitConverter.GetBytes(key)), 0, 16);
            string value =
                valueBytes == 8
                    ? "constant"
                    : Convert.ToBase64String(RandomNumberGenerator.GetBytes(valueBytes * 3 / 4));
            state.Write([
                2,
                0x87,
                .. PackString("LockIndex"),
                0,
                .. PackString("Key"),
                .. PackString($"{prefix}/lease"),
                .. PackString("Flags"),
                0,
                .. PackString("Value"),
                .. PackString(value),
            ]);
            state.Write([
                .. PackString("Session"),
                .. PackString(string.Empty),
                .. PackString("CreateIndex"),
                1,
                .. PackString("ModifyIndex"),
                1,
            ]);
        }

        byte[] meta = Encoding.UTF8.GetBytes(
            FormattableString.Invariant($$"""{"Version":1,"ID":"2-1-1","Index":1,"Term":2,"Size":{{state.Length}}}""")
        );
        state.Position = 0;
        string sums =
            $"{Convert.ToHexStringLower(SHA256.HashData(meta))}  meta.json\n"
            + $"{Convert.ToHexStringLower(SHA256.HashData(state))}  state.bin\n";
        state.Position = 0;
        string path = Path.Combine(Settings.TempFolder, $"{name}.snap");
        using var file = new GZipStream(File.Create(path), CompressionLevel.Fastest);
        using var tar = new TarWriter(file);
        foreach (
            (string entry, Stream content) in new[]
            {
                ("meta.json", new MemoryStream(meta)),
                ("state.bin", state),
                ("SHA256SUMS", new MemoryStream(Encoding.ASCII.GetBytes(sums))),
            }
        )
        {
            tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, entry) { DataStream = content });
        }

        return path;
    }

    // MessagePack has a short form for up to 31 bytes.
    private static byte[] PackString(string text) =>
        text.Length < 32
            ? [(byte)(0xA0 + text.Length), .. Encoding.ASCII.GetBytes(text)]
            : [0xDB, .. BitConverter.GetBytes(text.Length).Reverse(), .. Encoding.ASCII.GetBytes(text)];
}
