using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Reports;
using ConsulPets.Hosting;
using ConsulPets.Reports;

namespace ConsulPets.Commands;

/// <summary>Writes the state and the checks of pet sets as HTML, Markdown, or JUnit XML.</summary>
[Cmdlet(VerbsData.Export, "ConsulReport", SupportsShouldProcess = true)]
[OutputType(typeof(void))]
public sealed class ExportConsulReportCommand : ReportCmdlet
{
    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("Name")]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow(CountsAllInput = true)]
    public PetSetReference? PetSet { get; set; }

    [Parameter(Mandatory = true, Position = 1)]
    [ValidateNotNullOrEmpty]
    public string[] Path { get; set; } = [];

    [Parameter]
    public SwitchParameter NoClobber { get; set; }

    protected override object? ErrorTarget => PetSet;

    private protected override bool ChangesCluster => false;

    protected override Task ProcessAsync() => CheckAsync(PetSet, Path);

    protected override async Task EndAsync()
    {
        Report report = await CreateReportAsync(warningAsError: false);
        if (report.Sets.All(static set => set.IsUnread))
        {
            return;
        }

        string[] paths = await Task.WhenAll(Path.Select(ResolvePathAsync));
        foreach (string path in paths)
        {
            string action = $"Write a report to '{path}'";
            if (NoClobber && File.Exists(path))
            {
                await WriteErrorAsync(
                    new ConsulPetsException(
                        ErrorId.ReportExists,
                        $"The file '{path}' already exists.",
                        "Specify another path, or omit -NoClobber.",
                        path
                    )
                );
            }
            else if (await ConfirmAsync(action, $"{action}?"))
            {
                await ReportErrorsAsync(() => ReportFile.WriteAsync(path, report, StopToken));
            }
        }
    }

    private protected override Task OnErrorAsync(ConsulPetsException exception)
    {
        if (exception.EndsCommand && !MyInvocation.ExpectingInput)
        {
            throw exception;
        }

        return WriteErrorAsync(exception);
    }
}
