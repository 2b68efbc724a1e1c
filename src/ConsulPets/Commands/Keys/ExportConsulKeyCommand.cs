using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Keys;
using ConsulPets.Hosting;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

/// <summary>Writes keys to a file in the format of 'consul kv export'.</summary>
[Cmdlet(VerbsData.Export, "ConsulKey", SupportsShouldProcess = true)]
[OutputType(typeof(void))]
public sealed class ExportConsulKeyCommand : KeyCmdlet
{
    [Parameter(Position = 0)]
    [Alias("Name")]
    [ValidateNotNullOrEmpty]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(KeyCompleter))]
    [KeyNames]
    public string[] Key { get; set; } = ["*"];

    [Parameter(Mandatory = true, Position = 1)]
    [ValidateNotNullOrEmpty]
    public string Path { get; set; } = string.Empty;

    [Parameter]
    public SwitchParameter Stale { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    protected override async Task ProcessAsync()
    {
        RefusePipelineInput();
        string path = await ResolvePathAsync(Path);
        FilePaths.RequireNew(path, Force);
        DataSource source = await OpenForReadingAsync(BoundLocation, PetSet, ReadOrder.PreferLeader, Stale);
        string action = $"Export keys of {source.Name} to '{path}'";
        if (await ConfirmAsync(action, $"{action}?"))
        {
            int count = await KeyExport.WriteAsync(path, Force, ReadKeysAsync(source));
            await InformAsync($"Exported {Phrases.Count(count, "key")} of {source.Name} to '{path}'.");
        }
    }

    private async IAsyncEnumerable<KeyEntry> ReadKeysAsync(DataSource source)
    {
        var reader = new KeyReader(source);
        HashSet<string> exportedNames = [];
        foreach (string text in Key)
        {
            // A user of 'consul kv export shop/' expects the whole folder, and not only the key of that name.
            KeyPattern pattern = await ParsePatternAsync(source, text.EndsWith('/') ? $"{text}*" : text);
            bool hasMatch = false;
            await foreach (KeyEntry key in reader.ReadCompletelyAsync(pattern, StopToken))
            {
                hasMatch = true;
                if (exportedNames.Add(key.Name))
                {
                    yield return key;
                }
            }

            if (!hasMatch)
            {
                throw CreateNotFoundError(pattern, source);
            }
        }
    }
}
