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
    [PetSetRow]
    public PetSetReference? Name { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string[] ReportPath { get; set; } = [];

    [Parameter]
    public SwitchParameter WarningAsError { get; set; }

    [Parameter]
    public SwitchParameter ColdStart { get; set; }

    [Parameter]
    [ArgumentCompleter(typeof(CheckCompleter))]
    [ValidateNotNull]
    public string[] Except { get; set; } = [];

    [Parameter]
    public SwitchParameter Deep { get; set; }

    protected override object? ErrorTarget => Name;

    protected override Task ProcessAsync() => StopScriptOnErrorAsync(CheckAsync());

    protected override Task EndAsync() => StopScriptOnErrorAsync(ReportAsync());

    private async Task CheckAsync()
    {
        // A wrong name ends the command before it waits for the cluster.
        _ = Accepted();
        await CheckAsync(Name, ReportPath, ColdStart, Deep);
    }

    private string[] Accepted() =>
        [
            .. Except.Select(static name =>
                CheckCompleter.Names.FirstOrDefault(known => known.Equals(name, StringComparison.OrdinalIgnoreCase))
                ?? throw ErrorRecords.InvalidArgument(
                    $"There is no check '{name}'.{Spelling.DidYouMean(name ?? string.Empty, CheckCompleter.Names)}",
                    "To list the names of the checks, run Test-ConsulPetSet.",
                    name
                )
            ),
        ];

    private async Task ReportAsync()
    {
        Report report = (await CompleteAsync(WarningAsError)).Accept(Accepted());
        foreach (
            string line in JobLog
                .Lines(report, CIJob.Current)
                .Append(await CIJob.AddSummaryAsync(report, StopToken))
                .OfType<string>()
        )
        {
            await TellRunnerAsync(line);
        }

        // A file that cannot be written does not prevent the others.
        await Task.WhenAll(
            ReportPath.Select(async path =>
                await ReportFile.WriteAsync(await ResolvePathAsync(path), report, StopToken)
            )
        );
        if (report.Failure() is { } failure)
        {
            throw failure;
        }
    }

    private protected override void Terminate(ErrorRecord error) => throw ErrorRecords.Thrown(error);

    private async Task StopScriptOnErrorAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception exception)
            when (exception is not PipelineStoppedException && !StopToken.IsCancellationRequested)
        {
            Terminate(ErrorRecords.Of(exception, Location, ErrorTarget));
        }
    }
}
