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

    public static async Task StartAsync()
    {
        var starts = new List<double>();
        var leaders = new List<double>();
        for (int round = -1; round < Settings.Runs; round++)
        {
            long began = Stopwatch.GetTimestamp();
            await using BenchmarkSandbox sandbox = await BenchmarkSandbox.StartAsync();
            await sandbox.ReadAsync("/readyz");
            double start = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
            using var session = new WarmSession();
            string image = await ImageAsync(sandbox);
            began = Stopwatch.GetTimestamp();
            session.Run($"New-ConsulPetSet consul -KubeConfig '{sandbox.KubeConfig}' -Image {image}");
            session.Run($"Wait-ConsulPetSet consul -For Leader -KubeConfig '{sandbox.KubeConfig}' -TimeoutSeconds 120");
            if (round >= 0)
            {
                starts.Add(start);
                leaders.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }
        }

        Report.Heading("The sandbox");
        Report.Print(Slowest("start", starts, 2000));
        Report.Print(Slowest("create three servers and elect a leader", leaders, 15_000));
    }

    public static async Task ListAsync()
    {
        await using BenchmarkSandbox sandbox = await BenchmarkSandbox.StartAsync();
        long began = Stopwatch.GetTimestamp();
        for (int set = 0; set < Sets; set++)
        {
            await sandbox.CreateAsync("/apis/apps/v1/namespaces/default/statefulsets", SleepingSet($"set-{set}"));
        }

        int ready = 0;
        var seen = new HashSet<string>();
        await sandbox.WatchAsync("/api/v1/namespaces/default/pods?watch=true", change =>
        {
            JsonElement pod = change.GetProperty("object");
            if (
                pod.GetProperty("status").TryGetProperty("conditions", out JsonElement conditions)
                && conditions
                    .EnumerateArray()
                    .Any(static condition =>
                        condition.GetProperty("type").GetString() == "Ready"
                        && condition.GetProperty("status").GetString() == "True"
                    )
                && seen.Add(pod.GetProperty("metadata").GetProperty("uid").GetString()!)
            )
            {
                ready++;
            }

            return ready == Pods;
        });
        double all = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        double[] lists = await OftenAsync(() => sandbox.ReadAsync("/api/v1/namespaces/default/pods"));
        double[] sets = await OftenAsync(() => sandbox.ReadAsync("/apis/apps/v1/namespaces/default/statefulsets"));
        double[] watches = await OftenAsync(() =>
            sandbox.WatchAsync("/api/v1/namespaces/default/pods?watch=true", static _ => true)
        );
        Report.Heading(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{Pods} Pods in {Sets} StatefulSets (all ready after {all / 1000:0.0} s, "
                    + $"{sandbox.MemoryMebibytes:0} MiB)"
            )
        );
        Report.Print(Slowest("list all Pods", lists, 200));
        Report.Print(Slowest("list all StatefulSets", sets, 200));
        Report.Print(Slowest("first line of a watch", watches, 200));
    }

    /// <summary>
    /// Creates and deletes sets for some minutes, and prints the memory of the sandbox every 30 seconds.
    /// </summary>
    public static async Task ChurnAsync()
    {
        await using BenchmarkSandbox sandbox = await BenchmarkSandbox.StartAsync();
        long began = Stopwatch.GetTimestamp();
        double printed = 0;
        int rounds = 0;
        Console.WriteLine();
        Console.WriteLine("## Churn");
        Console.WriteLine();
        Console.WriteLine("| seconds | sets | MiB |");
        Console.WriteLine("| ---: | ---: | ---: |");
        while (Stopwatch.GetElapsedTime(began) < Settings.Churn)
        {
            string name = string.Create(CultureInfo.InvariantCulture, $"churn-{rounds++}");
            await sandbox.CreateAsync("/apis/apps/v1/namespaces/default/statefulsets", SleepingSet(name));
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
            double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
            if (seconds - printed >= 30)
            {
                printed = seconds;
                Console.WriteLine(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"| {seconds:0} | {rounds} | {sandbox.MemoryMebibytes:0} |"
                    )
                );
            }
        }
    }

    private static Row Slowest(string what, IReadOnlyList<double> figures, double goal) =>
        new(what, string.Empty, null, figures.Max(), null)
        {
            GoalMilliseconds = goal,
            Note = string.Create(
                CultureInfo.InvariantCulture,
                $"slowest of {figures.Count}, median {Alternation.Median([.. figures]):0}"
            ),
        };

    private static async Task<double[]> OftenAsync(Func<Task> run)
    {
        var figures = new List<double>();
        for (int round = -1; round < Settings.Runs; round++)
        {
            long began = Stopwatch.GetTimestamp();
            await run();
            if (round >= 0)
            {
                figures.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }
        }

        return [.. figures];
    }

    public static async Task<string> ImageAsync(BenchmarkSandbox sandbox) =>
        (await sandbox.GetAsync("/api/v1/nodes"))
            .GetProperty("items")[0]
            .GetProperty("status")
            .GetProperty("images")
            .EnumerateArray()
            .SelectMany(static image => image.GetProperty("names").EnumerateArray())
            .Select(static name => name.GetString()!)
            .First(static name => name.Contains("hashicorp/consul:", StringComparison.Ordinal))
            .Replace("docker.io/", string.Empty, StringComparison.Ordinal);

    private static string SleepingSet(string name) =>
        $$"""
            { "metadata": { "name": "{{name}}" },
              "spec": { "replicas": 3, "serviceName": "{{name}}", "podManagementPolicy": "Parallel", "selector": { "matchLabels": { "set": "{{name}}" } },
                "template": { "metadata": { "labels": { "set": "{{name}}" } },
                  "spec": { "terminationGracePeriodSeconds": 0, "containers": [ { "name": "sleep", "image": "busybox", "command": ["sleep", "100000"] } ] } } } }
            """;
}
