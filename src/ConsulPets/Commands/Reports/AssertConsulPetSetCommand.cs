using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Reports;
using ConsulPets.Hosting;
using ConsulPets.Reports;

namespace ConsulPets.Commands;

/// <summary>Checks pet sets, reports to the CI system, and stops the script if a check does not pass.</summary>
[Cmdlet(VerbsLifecycle.Assert, "ConsulPetSet")]
[OutputType(typeof(void))]
public sealed class AssertConsulPetSetCommand : ReportCmdlet
{
    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("PetSet")]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow(CountsAllInput = true)]
    public PetSetReference? Name { get; set; }

    [Parameter]
    [ValidateGateArgument]
    public string[] ReportPath { get; set; } = [];

    [Parameter]
    public SwitchParameter WarningAsError { get; set; }

    [Parameter]
    public SwitchParameter ColdStart { get; set; }

    [Parameter]
    [ArgumentCompleter(typeof(CheckCompleter))]
    [ValidateGateArgument(AllowsEmpty = true)]
    public string[] Except { get; set; } = [];

    [Parameter]
    public SwitchParameter Deep { get; set; }

    [Parameter]
    public SwitchParameter Production { get; set; }

    protected override object? ErrorTarget => Name;

    private protected override bool IsAssertion => true;

    protected override Task ProcessAsync() => StopScriptOnErrorAsync(CheckAsync());

    protected override Task EndAsync() => StopScriptOnErrorAsync(ReportAsync());

    private async Task CheckAsync()
    {
        // A wrong name ends the command before it waits for the cluster.
        _ = GetExemptChecks();
        await CheckAsync(Name, ReportPath, ColdStart, Deep, Production);
    }

    private string[] GetExemptChecks() => [.. Except.Select(ResolveCheckName)];

    private static string ResolveCheckName(string? name)
    {
        string[] checkNames = [.. CheckCompleter.Names];
        foreach (string checkName in checkNames)
        {
            if (checkName.Equals(name, StringComparison.OrdinalIgnoreCase))
            {
                return checkName;
            }
        }

        string? suggestion = Spelling.DidYouMean(name ?? string.Empty, checkNames);
        throw ErrorRecords.InvalidArgument(
            $"There is no check '{name}'.{suggestion}",
            "To list the names of the checks, run Test-ConsulPetSet.",
            name
        );
    }

    private async Task ReportAsync()
    {
        Report report = await CreateReportAsync(WarningAsError);
        report = report.Accept(GetExemptChecks());
        IEnumerable<string?> lines = JobLog.RenderLines(report, CIJob.Current);
        string? summaryLine = await CIJob.AddSummaryAsync(report, StopToken);
        foreach (string line in lines.Append(summaryLine).OfType<string>())
        {
            await WriteHostTextAsync(line);
        }

        // A file that cannot be written does not prevent the others.
        await Task.WhenAll(ReportPath.Select(path => WriteFileAsync(path, report)));
        if (report.FindError() is { } failure)
        {
            throw failure;
        }
    }

    private async Task WriteFileAsync(string path, Report report)
    {
        string fullPath = await ResolvePathAsync(path);
        await ReportFile.WriteAsync(fullPath, report, StopToken);
    }

    private protected override void Terminate(ErrorRecord error) => throw new ScriptStopException(error);

    private async Task StopScriptOnErrorAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception exception)
            when (exception is not PipelineStoppedException && !StopToken.IsCancellationRequested)
        {
            Terminate(ErrorRecords.FromException(exception, Location, ErrorTarget));
        }
    }
}
