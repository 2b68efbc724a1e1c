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
    /// <summary>Specifies the pet sets. The default is all in the namespace.</summary>
    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("Name")]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    /// <summary>Specifies the files.</summary>
    [Parameter(Mandatory = true, Position = 1)]
    [ValidateNotNullOrEmpty]
    public string[] Path { get; set; } = [];

    /// <summary>Does not overwrite files.</summary>
    [Parameter]
    public SwitchParameter NoClobber { get; set; }

    /// <inheritdoc/>
    protected override object? ErrorTarget => PetSet;

    /// <inheritdoc/>
    protected override Task ProcessAsync() => CheckAsync(PetSet, Path);

    /// <inheritdoc/>
    protected override async Task EndAsync()
    {
        Report report = await CompleteAsync(warningAsError: false);
        if (report.Sets.All(static set => set.State is null))
        {
            return;
        }

        foreach (string path in await Task.WhenAll(Path.Select(ResolvePathAsync)))
        {
            string action = $"Write a report to '{path}'";
            if (NoClobber && File.Exists(path))
            {
                await WriteErrorAsync(new(ErrorId.ReportExists, $"The file '{path}' already exists.", "Specify another path, or omit -NoClobber.", path));
            }
            else if (await ConfirmAsync(action, $"{action}?"))
            {
                await ReportErrorsAsync(() => ReportFile.WriteAsync(path, report, StopToken));
            }
        }
    }

    /// <inheritdoc/>
    private protected override Task OnErrorAsync(ConsulPetsException exception) =>
        exception.EndsCommand && !MyInvocation.ExpectingInput ? throw exception : WriteErrorAsync(exception);
}
