using System.Globalization;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Runs a few scenarios at once, and starts the longest first, so that none runs alone at the end. xUnit's own limit
/// does not keep an order.
/// </summary>
public sealed class LongestFirst(IMessageSink messages) : RecordingFramework(messages)
{
    private const int UnmeasuredSeconds = 100;

    // Many scenarios of the tier "all" mostly wait for timers of Consul and Kubernetes. So more of them start while the
    // processors are idle.
    private const int MostAtOnce = 8;
    private const double LeastIdleShare = 0.3;
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(15);

    // These run last, one after another. A drain cordons nodes, which changes where the Pods of others run and what
    // their checks report.
    private static readonly string[] Alone = [nameof(UnnoticedUpdateScenario), nameof(DrainScenario)];

    // More busy scenarios at once cause unwanted elections on two cores. The limit is lower with the test cluster,
    // which uses the same cores.
    private static readonly int AtOnce = Environment.GetEnvironmentVariable("CONSULPETS_TEST_KUBECONFIG")
        is { Length: > 0 }
        ? 4
        : 6;

    // The average seconds of a test in each class, because the tier decides how many run. CONSULPETS_WRITE_TIMES=1
    // .ci/run measures them.
    private static readonly Dictionary<string, int> Times = File.ReadLines(
            Repository.PathOf("tests", "ConsulPets.Cluster.Tests", "times.txt")
        )
        .Select(static line => line.Split(' '))
        .ToDictionary(static words => words[1], static words => int.Parse(words[0], CultureInfo.InvariantCulture));

    protected override XunitTestAssemblyRunner CreateRunner(
        ITestAssembly assembly,
        IEnumerable<IXunitTestCase> tests,
        IMessageSink results,
        ITestFrameworkExecutionOptions options
    ) => new Runner(assembly, tests, DiagnosticMessageSink, results, options);

    private sealed class Runner(
        ITestAssembly assembly,
        IEnumerable<IXunitTestCase> tests,
        IMessageSink messages,
        IMessageSink results,
        ITestFrameworkExecutionOptions options
    ) : XunitTestAssemblyRunner(assembly, tests, messages, results, options)
    {
        protected override async Task<RunSummary> RunTestCollectionsAsync(
            IMessageBus messageBus,
            CancellationTokenSource cancellationTokenSource
        )
        {
            var total = new RunSummary();
            var phases = OrderTestCollections()
                .OrderByDescending(static collection =>
                    Times.GetValueOrDefault(ClassOf(collection.Item1), UnmeasuredSeconds) * collection.Item2.Count
                )
                .GroupBy(static collection => Array.IndexOf(Alone, ClassOf(collection.Item1)));
            foreach (var phase in phases.OrderBy(static phase => phase.Key))
            {
                var started = new List<Task<RunSummary>>();
                foreach ((ITestCollection collection, List<IXunitTestCase> cases) in phase)
                {
                    await WaitForRoomAsync(started);
                    started.Add(
                        Task.Run(() => RunTestCollectionAsync(messageBus, collection, cases, cancellationTokenSource))
                    );
                }

                Array.ForEach(await Task.WhenAll(started), total.Aggregate);
            }

            return total;
        }

        private static async Task WaitForRoomAsync(IReadOnlyList<Task> started)
        {
            while (started.Where(static task => !task.IsCompleted).ToArray() is var running && running.Length >= AtOnce)
            {
                Processors? before =
                    Tier.IsAll && OperatingSystem.IsLinux() && running.Length < MostAtOnce ? Processors.Read() : null;
                Task period = Task.Delay(IdlePeriod);
                await Task.WhenAny([period, .. running]);
                if (
                    period.IsCompleted
                    && before is { } earlier
                    && Processors.Read().IdleShareSince(earlier) > LeastIdleShare
                )
                {
                    return;
                }
            }
        }

        private static string ClassOf(ITestCollection collection) => collection.DisplayName.Split('.')[^1];
    }
}
