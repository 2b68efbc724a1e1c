using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using ConsulPets.Benchmarks.Hosting;
using ConsulPets.Benchmarks.Measuring;

namespace ConsulPets.Benchmarks.Rows;

/// <summary>Measures the sandbox: its start, its speed with many Pods, and its memory.</summary>
internal static class SandboxRows
{
    private const int Sets = 100;
    private const int Pods = 300;

    public static async Task MeasureStartAsync()
    {
        var startDurations = new List<double>();
        var electionDurations = new List<double>();
        for (int round = -1; round < Settings.Runs; round++)
        {
            long startTime = Stopwatch.GetTimestamp();
            await using BenchmarkSandbox sandbox = await BenchmarkSandbox.StartAsync();
            await sandbox.ReadAsync("/readyz");
            double startDuration = Stopwatch.GetElapsedTime(startTime).TotalMilliseconds;
            using var session = new WarmSession();
            string image = await GetConsulImageAsync(sandbox);
            startTime = Stopwatch.GetTimestamp();
            session.Run($"New-ConsulPetSet consul -KubeConfig '{sandbox.KubeConfig}' -Image {image} -Insecure");
            session.Run($"Wait-ConsulPetSet consul -For Leader -KubeConfig '{sandbox.KubeConfig}' -TimeoutSeconds 120");
            if (round >= 0)
            {
                startDurations.Add(startDuration);
                electionDurations.Add(Stopwatch.GetElapsedTime(startTime).TotalMilliseconds);
            }
        }

        Report.PrintHeading("The sandbox");
        Report.Print(CreateSlowestRow("start", startDurations, 2000));
        Report.Print(CreateSlowestRow("create three servers and elect a leader", electionDurations, 15_000));
    }

    public static async Task MeasureListsAsync()
    {
        await using BenchmarkSandbox sandbox = await BenchmarkSandbox.StartAsync();
        long startTime = Stopwatch.GetTimestamp();
        for (int set = 0; set < Sets; set++)
        {
            await sandbox.CreateAsync("/apis/apps/v1/namespaces/default/statefulsets", CreateIdleSetJson($"set-{set}"));
        }

        var readyUids = new HashSet<string>();
        await sandbox.WatchAsync("/api/v1/namespaces/default/pods?watch=true", change =>
        {
            JsonElement pod = change.GetProperty("object");
            if (PodConditions.HasReadyStatus(pod, "True"))
            {
                readyUids.Add(pod.GetProperty("metadata").GetProperty("uid").GetString()!);
            }

            return readyUids.Count == Pods;
        });
        double readyMilliseconds = Stopwatch.GetElapsedTime(startTime).TotalMilliseconds;
        double[] podListTimes = await MeasureRepeatedlyAsync(() =>
            sandbox.ReadAsync("/api/v1/namespaces/default/pods")
        );
        double[] setListTimes = await MeasureRepeatedlyAsync(() =>
            sandbox.ReadAsync("/apis/apps/v1/namespaces/default/statefulsets")
        );
        double[] watchTimes = await MeasureRepeatedlyAsync(() =>
            sandbox.WatchAsync("/api/v1/namespaces/default/pods?watch=true", static _ => true)
        );
        Report.PrintHeading(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{Pods} Pods in {Sets} StatefulSets (all ready after {readyMilliseconds / 1000:0.0} s, "
                    + $"{sandbox.MemoryMebibytes:0} MiB)"
            )
        );
        Report.Print(CreateSlowestRow("list all Pods", podListTimes, 200));
        Report.Print(CreateSlowestRow("list all StatefulSets", setListTimes, 200));
        Report.Print(CreateSlowestRow("first line of a watch", watchTimes, 200));
    }

    /// <summary>
    /// Creates and deletes sets for some minutes, and prints the memory of the sandbox every 30 seconds.
    /// </summary>
    public static async Task MeasureChurnAsync()
    {
        await using BenchmarkSandbox sandbox = await BenchmarkSandbox.StartAsync();
        long startTime = Stopwatch.GetTimestamp();
        double lastPrintSeconds = 0;
        int rounds = 0;
        Console.WriteLine();
        Console.WriteLine("## Churn");
        Console.WriteLine();
        Console.WriteLine("| seconds | sets | MiB |");
        Console.WriteLine("| ---: | ---: | ---: |");
        while (Stopwatch.GetElapsedTime(startTime) < Settings.ChurnDuration)
        {
            string name = string.Create(CultureInfo.InvariantCulture, $"churn-{rounds++}");
            await sandbox.CreateAsync("/apis/apps/v1/namespaces/default/statefulsets", CreateIdleSetJson(name));
            await sandbox.CreateAsync(
                "/api/v1/namespaces/default/configmaps",
                $$$"""{"metadata":{"name":"{{{name}}}"},"data":{"text":"{{{new string('x', 20_000)}}}"}}"""
            );
            await sandbox.WatchAsync(
                "/apis/apps/v1/namespaces/default/statefulsets?watch=true&fieldSelector=metadata.name%3D" + name,
                static change =>
                    change.GetProperty("object").TryGetProperty("status", out JsonElement status)
                    && status.TryGetProperty("readyReplicas", out JsonElement count)
                    && count.GetInt32() == 3
            );
            await sandbox.DeleteAsync($"/apis/apps/v1/namespaces/default/statefulsets/{name}");
            await sandbox.DeleteAsync($"/api/v1/namespaces/default/configmaps/{name}");
            double seconds = Stopwatch.GetElapsedTime(startTime).TotalSeconds;
            if (seconds - lastPrintSeconds >= 30)
            {
                lastPrintSeconds = seconds;
                Console.WriteLine(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"| {seconds:0} | {rounds} | {sandbox.MemoryMebibytes:0} |"
                    )
                );
            }
        }
    }

    private static Row CreateSlowestRow(string name, IReadOnlyList<double> durations, double goal) =>
        new(name, string.Empty, null, durations.Max(), null)
        {
            GoalMilliseconds = goal,
            Note = string.Create(
                CultureInfo.InvariantCulture,
                $"slowest of {durations.Count}, median {Alternation.Median([.. durations]):0}"
            ),
        };

    private static async Task<double[]> MeasureRepeatedlyAsync(Func<Task> run)
    {
        var durations = new List<double>();
        for (int round = -1; round < Settings.Runs; round++)
        {
            long startTime = Stopwatch.GetTimestamp();
            await run();
            if (round >= 0)
            {
                durations.Add(Stopwatch.GetElapsedTime(startTime).TotalMilliseconds);
            }
        }

        return [.. durations];
    }

    public static async Task<string> GetConsulImageAsync(BenchmarkSandbox sandbox) =>
        (await sandbox.GetAsync("/api/v1/nodes"))
            .GetProperty("items")[0]
            .GetProperty("status")
            .GetProperty("images")
            .EnumerateArray()
            .SelectMany(static image => image.GetProperty("names").EnumerateArray())
            .Select(static name => name.GetString()!)
            .First(static name => name.Contains("hashicorp/consul:", StringComparison.Ordinal))
            .Replace("docker.io/", string.Empty, StringComparison.Ordinal);

    private static string CreateIdleSetJson(string name) =>
        $$"""
            { "metadata": { "name": "{{name}}" },
              "spec": { "replicas": 3, "serviceName": "{{name}}", "podManagementPolicy": "Parallel", "selector": { "matchLabels": { "set": "{{name}}" } },
                "template": { "metadata": { "labels": { "set": "{{name}}" } },
                  "spec": { "terminationGracePeriodSeconds": 0, "containers": [ { "name": "sleep", "image": "busybox", "command": ["sleep", "100000"] } ] } } } }
            """;
}
