using System.Diagnostics;
using System.Management.Automation;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Reports;
using ConsulPets.Hosting;
using ConsulPets.Reports;

namespace ConsulPets.Commands;

/// <summary>A command that checks all its pet sets first, and then reports on them together.</summary>
public abstract class ReportCmdlet : PetSetCmdlet
{
    private readonly List<ReportedSet> sets = [];
    private readonly List<PipedCheck> serviceResults = [];

    // Many inputs can name the same set. These are the positions in the list of the sets that are already checked.
    private readonly Dictionary<string, int> indexByInput = [];
    private readonly Dictionary<string, int> indexBySet = [];
    private readonly DateTimeOffset startedAt = DateTimeOffset.UtcNow;
    private readonly Stopwatch clock = Stopwatch.StartNew();

    // The parameter for the pet set receives piped results too, but only if the user has not specified it.
    [Parameter(ValueFromPipeline = true)]
    [CheckResultOnly]
    public PetSetReference? InputObject { get; set; }

    /// <summary>
    /// Checks each set that matches once, and keeps a piped result. An error, or no match, becomes a failed check.
    /// </summary>
    private protected async Task CheckAsync(
        PetSetReference? reference,
        string[] paths,
        bool coldStart = false,
        bool deep = false,
        bool production = false
    )
    {
        // A wrong extension ends the command before it waits for the cluster.
        Array.ForEach(paths, static path => ReportFile.GetRenderer(path));
        PipedCheck? result = InputObject?.PipedCheck ?? reference?.PipedCheck;
        if (result is not null)
        {
            result = result with { Check = RemoveLogs(result.Check) };
        }

        if (result is { HasPetSet: false })
        {
            serviceResults.Add(result);
            return;
        }

        string input = string.Join('\n', reference?.ToString(), Namespace, Context, KubeConfig);
        if (!indexByInput.TryGetValue(input, out int index))
        {
            index = await RecordErrorsAsync(reference?.ToString() ?? "*", () =>
                CheckSetsAsync(reference, coldStart, deep, production)
            );
            indexByInput[input] = index;
        }

        if (result is { Service: not null })
        {
            serviceResults.Add(result);
        }
        else if (result is not null)
        {
            sets[index] = sets[index].WithPipedCheck(result.Check, deep);
        }
    }

    private protected async Task<Report> CreateReportAsync(bool warningAsError)
    {
        sets.AddRange(ReportedSet.FromServiceResults(serviceResults));
        if (sets.Count == 0)
        {
            await RecordErrorsAsync("empty input", () =>
                throw CreateNotFoundError("The command received no pet set and no result from the pipeline.")
            );
        }

        return new Report(ReportedSet.DisambiguateNames(sets), startedAt, clock.Elapsed, warningAsError);
    }

    private protected override void OnMissingInput(AsyncCmdlet source, ErrorId errorId)
    {
        // Test-ConsulService passes a failed result for each of its errors.
        if (IsAssertion && source is not TestConsulServiceCommand)
        {
            // The error itself can quote a log.
            string command = source.MyInvocation.MyCommand.Name;
            string detail =
                $"The input is incomplete, because {command} reported an error. "
                + $"If you expect that error, add -ErrorAction SilentlyContinue to {command}.";
            sets.Add(ReportedSet.FromError(command, errorId, detail));
        }
    }

    /// <summary>Receives the error of a set that cannot be checked.</summary>
    private protected virtual Task OnErrorAsync(ConsulPetsException exception) => Task.CompletedTask;

    // The copy can become the TargetObject of an error, so it keeps the properties Service and From.
    private static ConsulPetSetCheck RemoveLogs(ConsulPetSetCheck check)
    {
        if (check.Detail == check.ReportDetail)
        {
            return check;
        }

        ConsulPetSetCheck copy = check.WithoutLogs();
        foreach (PSNoteProperty property in PSObject.AsPSObject(check).Properties.OfType<PSNoteProperty>())
        {
            PSObject.AsPSObject(copy).Properties.Add(property);
        }

        return copy;
    }

    /// <summary>Returns the position of the last set that matches.</summary>
    private async Task<int> CheckSetsAsync(PetSetReference? reference, bool coldStart, bool deep, bool production)
    {
        ClusterConnection cluster = await OpenAsync() with { OnWarning = text => Warn(ReportText.Sanitize(text)) };
        var checker = new PetSetChecker(cluster)
        {
            ColdStart = coldStart,
            Deep = deep,
            Production = production,
        };
        int? lastIndex = null;
        await ForEachPetSetAsync(cluster, reference, async set =>
        {
            string key = string.Join('\n', cluster.Api.Connection.Server, cluster.Api.Connection.Context, set.FullName);
            if (!indexBySet.TryGetValue(key, out int index))
            {
                index = await RecordErrorsAsync(set.FullName, () => AddAsync(checker, set));
                indexBySet[key] = index;
            }

            lastIndex = index;
        });
        if (lastIndex is null)
        {
            string pattern = reference is null ? string.Empty : $" that matches '{reference.Name}'";
            string namespaceName = Resolver.ResolveNamespace(cluster, reference);
            throw CreateNotFoundError($"There is no pet set{pattern} {DescribeLocation(cluster, namespaceName)}.");
        }

        return lastIndex.Value;
    }

    private async Task<int> AddAsync(PetSetChecker checker, ObservedWorkload set)
    {
        (PetSetObservation observation, CollectedEvidence evidence) = await checker.ObserveAsync(set, StopToken);
        sets.Add(ReportedSet.FromObservation(observation, evidence, checker.Production));
        return sets.Count - 1;
    }

    /// <summary>Returns the position of the set that the work has checked, or that of its error.</summary>
    private async Task<int> RecordErrorsAsync(string name, Func<Task<int>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception exception) when (exception is ConsulPetsException or HttpRequestException or IOException)
        {
            ConsulPetsException error =
                exception as ConsulPetsException ?? ErrorRecords.ConnectionLost(exception, name);
            sets.Add(ReportedSet.FromError(name, error.ErrorId, $"{error.Message} {error.Advice.Format(Location)}"));
            await OnErrorAsync(error);
            return sets.Count - 1;
        }
    }

    private ConsulPetsException CreateNotFoundError(string message) =>
        new(
            ErrorId.PetSetNotFound,
            message,
            Advice.Run("To list the pet sets", $"Get-ConsulPetSet -AllNamespaces"),
            ErrorTarget ?? MyInvocation.MyCommand.Name
        );
}
