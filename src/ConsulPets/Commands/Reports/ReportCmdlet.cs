using System.Diagnostics;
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
    private readonly DateTimeOffset startedAt = DateTimeOffset.UtcNow;
    private readonly Stopwatch clock = Stopwatch.StartNew();

    /// <summary>Checks the sets that match. An error, or no match, becomes a failed check.</summary>
    private protected async Task CheckAsync(
        PetSetReference? reference,
        string[] paths,
        bool coldStart = false,
        bool deep = false
    )
    {
        // A wrong extension ends the command before it waits for the cluster.
        Array.ForEach(paths, static path => ReportFile.GetRenderer(path));
        await RecordErrorsAsync(reference?.ToString() ?? "*", async () =>
        {
            int previousCount = sets.Count;
            ClusterConnection cluster = await OpenAsync() with { OnWarning = text => Warn(ReportText.Sanitize(text)) };
            var checker = new PetSetChecker(cluster) { ColdStart = coldStart, Deep = deep };
            await ForEachPetSetAsync(cluster, reference, set =>
                RecordErrorsAsync(set.FullName, () => AddAsync(checker, set))
            );
            if (sets.Count == previousCount)
            {
                string pattern = reference is null ? string.Empty : $" that matches '{reference.Name}'";
                throw CreateNotFoundError(
                    $"There is no pet set{pattern} {DescribeLocation(cluster, ResolveNamespace(cluster, reference))}."
                );
            }
        });
    }

    private protected async Task<Report> CreateReportAsync(bool warningAsError)
    {
        if (sets.Count == 0)
        {
            await RecordErrorsAsync("*", () =>
                throw CreateNotFoundError("The command received no pet set from the pipeline.")
            );
        }

        return new Report(ReportedSet.DisambiguateNames(sets), startedAt, clock.Elapsed, warningAsError);
    }

    /// <summary>Receives the error of a set that cannot be checked.</summary>
    private protected virtual Task OnErrorAsync(ConsulPetsException exception) => Task.CompletedTask;

    private async Task AddAsync(PetSetChecker checker, ObservedWorkload set)
    {
        (PetSetObservation observation, PetSetSurroundings surroundings) = await checker.ObserveAsync(set, StopToken);
        sets.Add(ReportedSet.FromObservation(observation, surroundings));
    }

    private async Task RecordErrorsAsync(string name, Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception exception) when (exception is ConsulPetsException or HttpRequestException or IOException)
        {
            ConsulPetsException error =
                exception as ConsulPetsException ?? ErrorRecords.ConnectionLost(exception, name);
            sets.Add(ReportedSet.FromError(name, error.ErrorId, $"{error.Message} {error.Advice.Format(Location)}"));
            await OnErrorAsync(error);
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
