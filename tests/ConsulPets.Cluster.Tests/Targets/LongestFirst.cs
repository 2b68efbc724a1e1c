using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

[assembly: TestFramework("ConsulPets.Cluster.Tests.LongestFirst", "ConsulPets.Cluster.Tests")]

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Runs a fixed number of scenarios at once, and starts the longest first, so that none runs alone at the end. xUnit's own limit does not keep an order.
/// </summary>
public sealed class LongestFirst(IMessageSink messages) : XunitTestFramework(messages)
{
    // It cordons nodes, which changes where the Pods of others run and what their checks report. So it runs after them.
    private const string Alone = nameof(DrainScenario);

    // More scenarios at once cause unwanted elections on two cores. The limit is lower with the test cluster, which uses the same cores.
    private static readonly int AtOnce = Environment.GetEnvironmentVariable("CONSULPETS_TEST_KUBECONFIG") is { Length: > 0 } ? 4 : 6;

    private static readonly string[] Longest =
    [
        nameof(RollingScenario),
        nameof(HelmCommandsScenario),
        nameof(HelmUpgradeScenario),
        nameof(EveryCmdletScenario),
        nameof(ReplaceSetScenario),
        nameof(ReleasedScriptScenario),
        nameof(OlderScriptScenario),
        nameof(KilledOperationScenario),
        nameof(TestConsulPetSetScenario),
        nameof(ProtectScenario),
        nameof(SecureScenario),
        nameof(PipelineScenario),
        nameof(UpgradeScenario),
        nameof(InPlaceScenario),
        nameof(ArgoCDScenario),
        nameof(QuorumRepairScenario),
        nameof(StorageScenario),
        nameof(ResizeScenario),
        nameof(DaemonSetScenario),
        nameof(ResizeFaultScenario),
        nameof(KilledRotationScenario),
        nameof(RestartFaultScenario),
        nameof(ImportScenario),
        nameof(ApiFaultScenario),
        nameof(ReleasedSecureSetScenario),
        nameof(ReleasedOperationScenario),
        nameof(ReleasedOpenSetScenario),
        nameof(SuspendScenario),
        nameof(MovedPortsScenario),
        nameof(DemoScenario),
    ];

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
                .OrderBy(static collection => Rank(collection.Item1))
                .ToLookup(static collection => Is(collection.Item1, Alone));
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

        private static int Rank(ITestCollection collection) => Longest.TakeWhile(name => !Is(collection, name)).Count();

        private static bool Is(ITestCollection collection, string name) => collection.DisplayName.EndsWith($".{name}", StringComparison.Ordinal);
    }
}
