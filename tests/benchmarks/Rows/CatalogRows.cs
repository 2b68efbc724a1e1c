using System.Diagnostics;
using System.Globalization;
using ConsulPets.Benchmarks.Hosting;
using ConsulPets.Benchmarks.Measuring;

namespace ConsulPets.Benchmarks.Rows;

/// <summary>
/// Searches a large catalog, and a tenth of it, for what dead Pods left. Each search runs in a new pwsh.
/// </summary>
internal static class CatalogRows
{
    private const int IntervalSeconds = 2;

    public static async Task MeasureAsync()
    {
        await MeasureMeshAsync();

        // The small catalog is filled first and searched last, so that its tokens are old enough by then.
        await using BenchmarkSandbox smallSandbox = await BenchmarkSandbox.StartAsync();
        int smallStaleCount = await FillAsync(smallSandbox, 1_000);
        await using (BenchmarkSandbox largeSandbox = await BenchmarkSandbox.StartAsync())
        {
            int largeStaleCount = await FillAsync(largeSandbox, 10_000);
            Report.PrintHeading("Leftovers of dead Pods, without the interval");
            await MeasureAsync(largeSandbox, "20,000 instances, 20,000 tokens, 10,000 Pods", largeStaleCount, 15_000);
        }

        await MeasureAsync(smallSandbox, "2,000 instances, 2,000 tokens, 1,000 Pods", smallStaleCount, null);
    }

    public static async Task MeasureServicesAsync()
    {
        await using BenchmarkSandbox sandbox = await BenchmarkSandbox.StartAsync();
        using var catalog = new LargeCatalog(sandbox, 1_000)
        {
            IsMesh = true,
            Services = 1_000,
            BrokenServices = 10,
        };
        await catalog.FillAsync();

        string script = $$"""
            $ErrorActionPreference = 'Stop'
            Import-Module '{{Settings.Manifest}}'
            $time = Measure-Command { $checks = Test-ConsulService * -KubeConfig '{{sandbox.KubeConfig}}' }
            $broken = $checks | Where-Object { $_.Name -eq 'Health' -and $_.Result -eq 'Failed' }
            if ($broken.Count -ne 10 -or $checks.Result -contains 'Unknown') { throw "$checks" }
            "$($time.TotalMilliseconds) $((Get-Process -Id $PID).PeakWorkingSet64 / 1e6)"
            """;
        var candidate = new Candidate("module", () => RunMeasurementAsync(script));
        IReadOnlyList<double[]> medians = await Alternation.MeasureMediansAsync(Settings.Runs, candidate);
        Report.PrintHeading("Broken services");
        await PrintAsync("Test-ConsulService *: 1,000 services with sidecars", "ten broken", medians[0], 15_000);
    }

    private static async Task MeasureMeshAsync()
    {
        await using BenchmarkSandbox sandbox = await BenchmarkSandbox.StartAsync();
        using var catalog = new LargeCatalog(sandbox, 10_000) { IsMesh = true };
        await catalog.FillAsync();

        // -Deep reads the mesh last, and starts with the Pods of the chart.
        string script = $$"""
            $ErrorActionPreference = 'Stop'
            Import-Module '{{Settings.Manifest}}'
            $DebugPreference = 'Continue'
            $watch = [Diagnostics.Stopwatch]::new()
            $check = Test-ConsulPetSet consul -Deep -KubeConfig '{{sandbox.KubeConfig}}' 5>&1 6>$null |
                ForEach-Object { if ("$_" -like '*chart*consul-helm*') { $watch.Start() } elseif ($_.Name -eq 'Mesh') { $_ } }
            if (-not $watch.IsRunning -or $check.Detail -notlike 'Found no fault*10000 Pods*resources.') { throw $check.Detail }
            "$($watch.ElapsedMilliseconds) $((Get-Process -Id $PID).PeakWorkingSet64 / 1e6)"
            """;
        double[] medians = (
            await Alternation.MeasureMediansAsync(
                Settings.Runs,
                new Candidate("module", () => RunMeasurementAsync(script))
            )
        )[0];
        Report.PrintHeading("The check Mesh");
        await PrintAsync("Mesh: 20,000 instances, 20,000 tokens, 10,000 Pods", "all of -Deep", medians, 15_000);
    }

    private static async Task<int> FillAsync(BenchmarkSandbox sandbox, int pods)
    {
        using var catalog = new LargeCatalog(sandbox, pods);
        await catalog.FillAsync();
        return catalog.StaleItems;
    }

    private static async Task MeasureAsync(BenchmarkSandbox sandbox, string size, int items, double? goal)
    {
        long startTime = Stopwatch.GetTimestamp();
        while (true)
        {
            double foundCount = (await SearchAsync(sandbox))[2];
            if ((int)foundCount == items)
            {
                break;
            }
            if (Stopwatch.GetElapsedTime(startTime) > TimeSpan.FromMinutes(5))
            {
                throw new InvalidOperationException(
                    FormattableString.Invariant($"The search found {foundCount} items instead of {items}.")
                );
            }
        }

        double[] medians = (
            await Alternation.MeasureMediansAsync(Settings.Runs, new Candidate("module", () => SearchAsync(sandbox)))
        )[0];
        await PrintAsync(
            $"Find-StalePet -Kind All: {size}",
            FormattableString.Invariant($"{items} items"),
            medians,
            goal
        );
    }

    private static async Task PrintAsync(string name, string note, double[] medians, double? goal)
    {
        string load = (await File.ReadAllTextAsync("/proc/loadavg")).Split(' ')[0];
        Report.Print(
            new Row(name, "-", null, medians[0], null)
            {
                GoalMilliseconds = goal,
                Note = FormattableString.Invariant($"{note}, a peak of {medians[1]:0} MB (goal: 300 MB), load {load}"),
            }
        );
    }

    // Returns the milliseconds, the peak memory of the process in MB, and the number of items.
    private static async Task<double[]> SearchAsync(BenchmarkSandbox sandbox)
    {
        string script = FormattableString.Invariant(
            $$"""
            $ErrorActionPreference = 'Stop'
            Import-Module '{{Settings.Manifest}}'
            $time = Measure-Command {
                $found = Find-StalePet consul -Kind All -SingleCluster -IntervalSeconds {{IntervalSeconds}} -KubeConfig '{{sandbox.KubeConfig}}' 6>$null
            }
            "$($time.TotalMilliseconds - {{IntervalSeconds
                * 1000}}) $((Get-Process -Id $PID).PeakWorkingSet64 / 1e6) $($found.Count)"
            """
        );
        return await RunMeasurementAsync(script);
    }

    private static async Task<double[]> RunMeasurementAsync(string script)
    {
        ChildResult result = await ChildProcess.RunAsync(
            "dotnet",
            ["pwsh", "-NoProfile", "-NonInteractive", "-Command", script]
        );
        return
        [
            .. result.Output.Split(' ').Select(static figure => double.Parse(figure, CultureInfo.InvariantCulture)),
        ];
    }
}
