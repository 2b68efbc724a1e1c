using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Keys;
using ConsulPets.Hosting;
using ConsulPets.Keys;

namespace ConsulPets.Commands;

/// <summary>Compares the keys in Consul with a folder or a file.</summary>
[Cmdlet(VerbsData.Compare, "ConsulKey")]
[OutputType(typeof(ConsulKeyDifference))]
public sealed class CompareConsulKeyCommand : KeyCmdlet
{
    [Parameter(Mandatory = true, Position = 0)]
    [ValidateNotNullOrEmpty]
    public string Path { get; set; } = string.Empty;

    [Parameter(Position = 1)]
    [ValidateNotNullOrEmpty]
    [ArgumentCompleter(typeof(LiteralKeyCompleter))]
    public string? Prefix { get; set; }

    [Parameter]
    [Alias("Name")]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public override PetSetReference? PetSet { get; set; }

    protected override async Task ProcessAsync()
    {
        RefusePipelineInput();
        KeySource source = KeySourceReader.Read(await ResolvePathAsync(Path), Prefix, LogVerbose, StopToken);
        DataSource target = await OpenSourceAsync(BoundLocation, PetSet, ReadOrder.PreferLeader);
        KeyDifference[] differences = await new KeyComparer(target, source).CompareAllAsync(StopToken);
        await WriteAllAsync(differences.Select(difference => new ConsulKeyDifference(difference, target.Location)));

        // A pull request must not pass if the import after its merge would fail.
        long maxValueBytes = await target.Agent.ReadMaxValueBytesAsync(StopToken) ?? long.MaxValue;
        var report = new KeyEditReport(target.Name, KeyEditKind.Import);
        foreach (KeyDifference difference in differences)
        {
            if (KeyImportRules.FindRefusal(difference, maxValueBytes) is { } refusal)
            {
                report[difference.Edit.Name] = refusal;
            }
        }

        foreach (ConsulPetsException error in report.CreateErrors())
        {
            await WriteErrorAsync(error);
        }
    }
}
