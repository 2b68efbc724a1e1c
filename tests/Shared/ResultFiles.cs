using Xunit.Abstractions;
using Xunit.Sdk;
using static System.FormattableString;

namespace ConsulPets;

/// <summary>
/// Writes the result of each case as soon as it ends, so that a killed run loses none. tests/scenarios.sh reads the
/// files.
/// </summary>
internal sealed class ResultFiles(string folder, IMessageSink next) : Xunit.LongLivedMarshalByRefObject, IMessageSink
{
    private static readonly Lock WriteLock = new();
    private readonly string resultsPath = Path.Combine(folder, "results.tsv");

    /// <summary>Null if the run is not recorded.</summary>
    public static string? Folder => ReadVariable("FOLDER");

    /// <summary>The version that each result names. Null if the run is not recorded.</summary>
    public static string? ConsulVersion => ReadVariable("CONSUL");

    /// <summary>
    /// True if the script asks for the list of cases. A theory must not be skipped then, because xUnit would list it
    /// without its rows.
    /// </summary>
    public static bool IsListing => ReadVariable("LIST") is not null;

    /// <summary>Notes a namespace, which the next run deletes if this one is killed.</summary>
    public static void AddNamespace(string name)
    {
        if (ReadVariable("NAMESPACES") is { } path)
        {
            Append(path, name);
        }
    }

    /// <summary>
    /// Returns the cases whose last result is not a pass. If the script asks for the list of cases, it writes the list,
    /// and returns none.
    /// </summary>
    public IXunitTestCase[] CasesToRun(IEnumerable<IXunitTestCase> cases)
    {
        if (ReadVariable("LIST") is { } list)
        {
            File.WriteAllLines(
                list,
                cases.Select(static test =>
                    $"{test.UniqueID}\t{test.TestMethod.TestClass.Class.Name}\t{test.DisplayName}"
                )
            );
            return [];
        }

        ILookup<string, string[]> previousResults = File.ReadLines(resultsPath)
            .Select(static line => line.Split('\t'))
            .ToLookup(static fields => fields[0]);
        return [.. cases.Where(test => previousResults[test.UniqueID].LastOrDefault() is not [_, "passed", ..])];
    }

    public bool OnMessage(IMessageSinkMessage message)
    {
        if (message is ITestCaseFinished { TestCase: var test } finishedCase)
        {
            string result = finishedCase switch
            {
                { TestsFailed: > 0 } => "failed",
                { TestsRun: > 0, TestsSkipped: 0 } => "passed",
                _ => "skipped",
            };
            Append(
                resultsPath,
                Invariant(
                    $"{test.UniqueID}\t{result}\t{finishedCase.ExecutionTime:0.0}\t{ConsulVersion}\t{ReadVariable("COMMIT")}\t{test.DisplayName}"
                )
            );
        }

        return next.OnMessage(message);
    }

    private static string? ReadVariable(string name) =>
        Environment.GetEnvironmentVariable($"CONSULPETS_RECORD_{name}") is { Length: > 0 } value ? value : null;

    private static void Append(string path, string line)
    {
        lock (WriteLock)
        {
            File.AppendAllLines(path, [line]);
        }
    }
}
