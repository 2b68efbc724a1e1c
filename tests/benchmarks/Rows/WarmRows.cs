using System.Diagnostics;
using ConsulPets.Benchmarks.Hosting;
using ConsulPets.Benchmarks.Measuring;

namespace ConsulPets.Benchmarks.Rows;

/// <summary>Compares commands in a running session with command-line tools for the same task.</summary>
internal static class WarmRows
{
    private const int RunsToWarmUp = 40;
    private const int MaxWaitRuns = 7;

    public static async Task MeasureMembersAsync()
    {
        using ConsulAgent agent = await ConsulAgent.StartAsync(Settings.Consul!);
        using var session = new WarmSession();
        string command = $"Get-ConsulMember -Address http://{agent.Address}";
        WarmUp(session, command);
        IReadOnlyList<double[]> medians = await Alternation.MeasureMediansAsync(
            Settings.Runs,
            new Candidate("reference", async () =>
                [
                    (
                        await ChildProcess.RunAsync(Settings.Consul!, ["members", $"-http-addr={agent.Address}"])
                    ).Milliseconds,
                ]
            ),
            new Candidate("module", () => MeasureMedianAsync(session, command))
        );
        Report.PrintHeading("Members");
        Report.Print(new Row("Get-ConsulMember -Address", "consul members", medians[0][0], medians[1][0], 0.1));
    }

    public static async Task MeasureSetsAsync(BenchSet set)
    {
        using var session = new WarmSession();
        string connection = $"-KubeConfig '{Settings.KubeConfig}' -Namespace {BenchSet.Namespace}";
        session.Run($"Wait-ConsulPetSet {BenchSet.Name} {connection} -TimeoutSeconds 180");
        string setsCommand = $"Get-ConsulPetSet {connection}";
        string serversCommand = $"Get-ConsulPet {connection}";
        WarmUp(session, setsCommand);
        WarmUp(session, serversCommand);
        IReadOnlyList<double[]> medians = await Alternation.MeasureMediansAsync(
            Settings.Runs,
            new Candidate("reference", async () =>
                [
                    (
                        await ChildProcess.RunAsync(
                            "kubectl",
                            [
                                "--kubeconfig",
                                Settings.KubeConfig!,
                                "-n",
                                BenchSet.Namespace,
                                "get",
                                "sts,pods",
                                "-o",
                                "json",
                            ]
                        )
                    ).Milliseconds,
                ]
            ),
            new Candidate("sets", () => MeasureMedianAsync(session, setsCommand)),
            new Candidate("pets", () => MeasureMedianAsync(session, serversCommand))
        );
        Report.PrintHeading("Sets and servers");
        Report.Print(
            new Row("Get-ConsulPetSet", "kubectl get sts,pods -o json", medians[0][0], medians[1][0], 1)
            {
                Note = $"{session.Run($"{setsCommand} -Debug").Requests} requests",
            }
        );
        Report.Print(
            new Row("Get-ConsulPet", "kubectl get sts,pods -o json", medians[0][0], medians[2][0], 1)
            {
                Note = $"{session.Run($"{serversCommand} -Debug").Requests} requests",
            }
        );
    }

    /// <summary>Measures the time from the event that ends a wait to the end of the command.</summary>
    public static async Task MeasureWaitAsync(BenchSet set)
    {
        using var session = new WarmSession();
        string pod = $"{BenchSet.Name}-0";
        string waitCommand =
            $"Wait-ConsulPetSet {BenchSet.Name} -KubeConfig '{Settings.KubeConfig}' -Namespace "
            + $"{BenchSet.Namespace} -TimeoutSeconds 180";
        session.Run(waitCommand);
        var delays = new List<double>();
        for (int round = -1; round < Math.Min(Settings.Runs, MaxWaitRuns); round++)
        {
            await set.SetGateAsync(pod, open: false);
            await set.WatchAsync(pod, ready: false);
            Task<long> commandEndTime = Task.Run(() =>
            {
                session.Run(waitCommand);
                return Stopwatch.GetTimestamp();
            });
            Task<long> eventTime = set.WatchAsync(pod, ready: true);
            await Task.Delay(TimeSpan.FromSeconds(3 + (0.31 * round)));
            await set.SetGateAsync(pod, open: true);
            double delay = Stopwatch.GetElapsedTime(await eventTime, await commandEndTime).TotalMilliseconds;
            if (round >= 0)
            {
                delays.Add(delay);
            }
        }

        Report.PrintHeading("Waiting");
        Report.Print(
            new Row("Wait-ConsulPetSet after the event", "the event", null, Alternation.Median([.. delays]), null)
            {
                GoalMilliseconds = 300,
                Note = FormattableString.Invariant($"slowest of {delays.Count}: {delays.Max():0} ms"),
            }
        );
    }

    private static void WarmUp(WarmSession session, string command)
    {
        for (int run = 0; run < RunsToWarmUp; run++)
        {
            session.Run(command);
        }
    }

    // A run takes only a few milliseconds, so the median of ten runs is more reliable.
    private static Task<double[]> MeasureMedianAsync(WarmSession session, string command) =>
        Task.FromResult(new[] { Alternation.Median([.. Enumerable.Range(0, 10).Select(_ => session.Time(command))]) });
}
