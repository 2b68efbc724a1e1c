using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Keys;
using ConsulPets.Hosting;
using ConsulPets.Keys;

namespace ConsulPets.Commands;

/// <summary>A command for the keys of a folder or a file.</summary>
public abstract class KeySourceCmdlet : KeyCmdlet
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

    private protected virtual bool ShowsLines => false;

    /// <summary>Reads the folder or the file, and compares its keys with those of the target.</summary>
    /// <param name="prunes">Whether to find the keys that an import deletes, and to refuse a likely mistake.</param>
    private protected async Task<KeyComparison> CompareAsync(
        bool prunes,
        Func<KeyComparer, Task<KeyDifference[]>> findDifferences
    )
    {
        RefusePipelineInput();
        KeySource source = KeySourceReader.Read(await ResolvePathAsync(Path), Prefix, LogVerbose, StopToken);
        if (prunes)
        {
            KeyImportRules.RequireCanPrune(source);
        }

        DataLocation location = await OnPipelineThreadAsync(() => SpecifiedLocation);
        DataSource target = await OpenTargetAsync(location);
        KeyDifference[] differences = await findDifferences(new KeyComparer(target, source, ShowsLines));
        KeyImportRules.RequireFilledFolders(source, differences);
        return new KeyComparison(source, location, target, differences);
    }

    /// <param name="Location">The location with which the target was opened.</param>
    private protected sealed record KeyComparison(
        KeySource Source,
        DataLocation Location,
        DataSource Target,
        KeyDifference[] Differences
    );
}
