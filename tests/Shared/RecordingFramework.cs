using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ConsulPets;

/// <summary>
/// Runs tests as xUnit does. For tests/scenarios.sh, it also records each result, and leaves out the cases that have
/// passed.
/// </summary>
public class RecordingFramework(IMessageSink messages) : XunitTestFramework(messages)
{
    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, this);

    protected virtual XunitTestAssemblyRunner CreateRunner(
        ITestAssembly assembly,
        IEnumerable<IXunitTestCase> tests,
        IMessageSink results,
        ITestFrameworkExecutionOptions options
    ) => new(assembly, tests, DiagnosticMessageSink, results, options);

    private sealed class Executor(AssemblyName name, RecordingFramework framework)
        : XunitTestFrameworkExecutor(name, framework.SourceInformationProvider, framework.DiagnosticMessageSink)
    {
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> testCases,
            IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions
        )
        {
            if (ResultFiles.Folder is { } folder)
            {
                var files = new ResultFiles(folder, executionMessageSink);
                (testCases, executionMessageSink) = (files.CasesToRun(testCases), files);
            }

            using XunitTestAssemblyRunner runner = framework.CreateRunner(
                TestAssembly,
                testCases,
                executionMessageSink,
                executionOptions
            );
            await runner.RunAsync();
        }
    }
}
