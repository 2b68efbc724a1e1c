using System.Globalization;
using ConsulPets.Cluster.Tests.Diagnostics;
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
    private const int MaxParallelism = 8;
    private const double MinIdleShare = 0.3;
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(15);

    // These run last, one after another. A drain cordons nodes, which changes where the Pods of others run and what
    // their checks report.
    private static readonly string[] ExclusiveScenarios =
    [
        nameof(UnnoticedUpdateScenario),
        nameof(DefaultChartScenario),
        nameof(ChartFaultScenario),
        nameof(ChartUpgradeScenario),
        nameof(FirstElectionScenario),
        nameof(DrainScenario),
        nameof(HealthyInstallationScenario),
        nameof(ExistingEntryScenario),
        nameof(UIScenario),
        nameof(UninstallScenario),
    ];

    // More busy scenarios at once cause unwanted elections on two cores. The limit is lower with the test cluster,
    // which uses the same cores.
    private static readonly int DefaultParallelism = Environment.GetEnvironmentVariable("CONSULPETS_TEST_KUBECONFIG")
        is { Length: > 0 }
        ? 4
        : 6;

    // The average seconds of a test in each class, because the tier decides how many run. CONSULPETS_WRITE_TIMES=1
    // .ci/run measures them.
    private static readonly Dictionary<string, int> SecondsByClass = File.ReadLines(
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
                    SecondsByClass.GetValueOrDefault(GetClassName(collection.Item1), UnmeasuredSeconds)
                    * collection.Item2.Count
                )
                .GroupBy(static collection => Array.IndexOf(ExclusiveScenarios, GetClassName(collection.Item1)));
            foreach (var phase in phases.OrderBy(static phase => phase.Key))
            {
                var startedTasks = new List<Task<RunSummary>>();
                foreach ((ITestCollection collection, List<IXunitTestCase> cases) in phase)
                {
                    await WaitForFreeSlotAsync(startedTasks);
                    startedTasks.Add(
                        Task.Run(() => RunTestCollectionAsync(messageBus, collection, cases, cancellationTokenSource))
                    );
                }

                Array.ForEach(await Task.WhenAll(startedTasks), total.Aggregate);
            }

            return total;
        }

        private static async Task WaitForFreeSlotAsync(IReadOnlyList<Task> startedTasks)
        {
            while (true)
            {
                Task[] runningTasks = [.. startedTasks.Where(static task => !task.IsCompleted)];
                if (runningTasks.Length < DefaultParallelism)
                {
                    return;
                }

                bool canStartWhenIdle = Tier.IsAll && OperatingSystem.IsLinux() && runningTasks.Length < MaxParallelism;
                ProcessorTimes? timesBefore = canStartWhenIdle ? ProcessorTimes.Read() : null;
                Task period = Task.Delay(IdlePeriod);
                await Task.WhenAny([period, .. runningTasks]);
                if (!period.IsCompleted || timesBefore is null)
                {
                    continue;
                }

                if (ProcessorTimes.Read().IdleShareSince(timesBefore.Value) > MinIdleShare)
                {
                    return;
                }
            }
        }

        private static string GetClassName(ITestCollection collection) => collection.DisplayName.Split('.')[^1];
    }
}
