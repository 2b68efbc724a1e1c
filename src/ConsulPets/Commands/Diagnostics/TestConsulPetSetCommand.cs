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
    [Alias("A")]
    public SwitchParameter AllNamespaces
    {
        get => Resolver.SearchesAllNamespaces;
        set => Resolver.SearchesAllNamespaces = value;
    }

    [Parameter]
    public SwitchParameter Quiet { get; set; }

    [Parameter]
    public SwitchParameter ColdStart { get; set; }

    [Parameter]
    public SwitchParameter Deep { get; set; }

    [Parameter]
    public SwitchParameter Production { get; set; }

    protected override object? ErrorTarget => Name;

    private protected override bool IsGate => Quiet;

    // The top of a long table scrolls away, so the verdict follows it. Later commands can hold the rows back.
    private bool EndsWithSummary => !IsCaptured && MyInvocation.PipelinePosition == MyInvocation.PipelineLength;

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
        else if (EndsWithSummary && reportedSets.Count > 0)
        {
            List<string> lines = await OnPipelineThreadAsync(() => CheckSummary.Format(Host, reportedSets));
            await WriteHostTextAsync(string.Join('\n', lines));
        }
    }

    private async Task CheckAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        setCount++;
        var checker = new PetSetChecker(cluster)
        {
            ColdStart = ColdStart,
            Deep = Deep,
            Production = Production,
        };
        IReadOnlyList<ConsulPetSetCheck> checks = await checker.RunAsync(set, StopToken);
        if (PetSetChecks.IsSuccess(checks))
        {
            healthyCount++;
        }

        if (Quiet)
        {
            return;
        }

        var reportedSet = new ReportedSet(set.FullName, checks, State: null);
        reportedSets.Add(reportedSet);
        if (!EndsWithSummary)
        {
            await InformAsync(reportedSet.Verdict);
        }

        bool isDiscovered = Resolver.IsDiscoveredNamespace(cluster.Api.Connection, set.Namespace);
        await WriteAllAsync(checks.Select(check => check with { IsFromAllNamespaces = isDiscovered }));
    }
}
