using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Reports;

namespace ConsulPets.Commands;

/// <summary>Checks the health of pet sets and suggests a command for each problem.</summary>
[Cmdlet(VerbsDiagnostic.Test, "ConsulPetSet")]
[OutputType(typeof(ConsulPetSetCheck), typeof(bool))]
public sealed class TestConsulPetSetCommand : PetSetCmdlet
{
    private readonly List<ReportedSet> reportedSets = [];
    private int setCount;
    private int healthyCount;

    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("PetSet")]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow(CountsAllInput = true)]
    public PetSetReference? Name { get; set; }

    [Parameter]
    public SwitchParameter Quiet { get; set; }

    [Parameter]
    public SwitchParameter ColdStart { get; set; }

    [Parameter]
    public SwitchParameter Deep { get; set; }

    protected override object? ErrorTarget => Name;

    private protected override bool IsGate => Quiet;

    private protected override bool ShouldLogEmptyResult => !Quiet;

    protected override async Task ProcessAsync()
    {
        ClusterConnection cluster = await OpenAsync();
        await ReadEachPetSetAsync(cluster, Name, set => CheckAsync(cluster, set));
    }

    protected override async Task EndAsync()
    {
        if (Quiet)
        {
            await AnswerAsync(setCount > 0 && healthyCount == setCount);
        }
        else
        {
            await OnPipelineThreadAsync(ShowSummary);
        }
    }

    // The summary is in no stream, because scripts expect one information record for each set.
    private void ShowSummary()
    {
        if (IsCaptured || !CommandStreams.AreResultsSentToHost(this))
        {
            return;
        }

        bool ignoresInformation = CommandStreams.GetInformationPreference(this) == ActionPreference.Ignore;
        if (ignoresInformation || CommandStreams.IsInformationRedirected(this))
        {
            return;
        }

        foreach (string line in CheckSummary.Format(Host, reportedSets))
        {
            Host.UI.WriteLine(line);
        }
    }

    private async Task CheckAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        setCount++;
        var checker = new PetSetChecker(cluster) { ColdStart = ColdStart, Deep = Deep };
        IReadOnlyList<ConsulPetSetCheck> checks = await checker.RunAsync(set, StopToken);
        if (PetSetChecks.IsSuccess(checks))
        {
            healthyCount++;
        }
        if (!Quiet)
        {
            var reportedSet = new ReportedSet(set.FullName, checks, State: null);
            reportedSets.Add(reportedSet);
            await InformAsync(reportedSet.Verdict);
            await WriteAllAsync(checks);
        }
    }
}
