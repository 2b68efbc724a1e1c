using System.Globalization;
using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

[assembly: TestFramework("ConsulPets.Cluster.Tests.LongestFirst", "ConsulPets.Cluster.Tests")]

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Runs a fixed number of scenarios at once, and starts the longest first, so that none runs alone at the end. A new one counts as the longest.
/// xUnit's own limit does not keep an order.
/// </summary>
public sealed class LongestFirst(IMessageSink messages) : XunitTestFramework(messages)
{
    // It cordons nodes, which changes where the Pods of others run and what their checks report. So it runs after them.
    private const string Alone = nameof(DrainScenario);

    // More scenarios at once cause unwanted elections on two cores. The limit is lower with the test cluster, which uses the same cores.
    private static readonly int AtOnce = Environment.GetEnvironmentVariable("CONSULPETS_TEST_KUBECONFIG") is { Length: > 0 } ? 4 : 6;

    // The average seconds of a test in each class, because the tier decides how many run. CONSULPETS_WRITE_TIMES=1 .ci/run measures them.
    private static readonly Dictionary<string, int> Times = File.ReadLines(Repository.PathOf("tests", "ConsulPets.Cluster.Tests", "times.txt"))
        .Select(static line => line.Split(' '))
        .ToDictionary(static words => words[1], static words => int.Parse(words[0], CultureInfo.InvariantCulture));

    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Executor(AssemblyName name, ISourceInformationProvider sources, IMessageSink messages)
        : XunitTestFrameworkExecutor(name, sources, messages)
    {
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> testCases,
            IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions
        )
        {
            using var runner = new Runner(TestAssembly, testCases, DiagnosticMessageSink, executionMessageSink, executionOptions);
            await runner.RunAsync();
        }
    }

    private sealed class Runner(
        ITestAssembly assembly,
        IEnumerable<IXunitTestCase> tests,
        IMessageSink messages,
        IMessageSink results,
        ITestFrameworkExecutionOptions options
    ) : XunitTestAssemblyRunner(assembly, tests, messages, results, options)
    {
        protected override async Task<RunSummary> RunTestCollectionsAsync(IMessageBus messageBus, CancellationTokenSource cancellationTokenSource)
        {
            var total = new RunSummary();
            var byIsAlone = OrderTestCollections()
                .OrderByDescending(static collection =>
                    Times.TryGetValue(ClassOf(collection.Item1), out int each) ? each * collection.Item2.Count : int.MaxValue
                )
                .ToLookup(static collection => ClassOf(collection.Item1) == Alone);
            foreach (bool isAlone in (bool[])[false, true])
            {
                await Parallel.ForEachAsync(byIsAlone[isAlone], new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (collection, _) =>
                {
                    RunSummary summary = await RunTestCollectionAsync(messageBus, collection.Item1, collection.Item2, cancellationTokenSource);
                    lock (total)
                    {
                        total.Aggregate(summary);
                    }
                });
            }

            return total;
        }

        private static string ClassOf(ITestCollection collection) => collection.DisplayName.Split('.')[^1];
    }
}
