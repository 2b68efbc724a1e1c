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
    // Two brackets, with line breaks or a byte order mark.
    private const int EmptyExportBytes = 10;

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

    private protected override bool ChangesCluster => false;

    protected override async Task ProcessAsync()
    {
        RefusePipelineInput();
        string path = await ResolvePathAsync(Path);
        FilePaths.RequireNew(path, Force);
        DataSource source = await OpenForReadingAsync(BoundLocation, PetSet, ReadOrder.PreferLeader, Stale);
        List<KeyPattern> patterns = [];
        foreach (string text in Key)
        {
            patterns.Add(await ParsePatternAsync(source, text));
        }

        string selection = Phrases.List([.. patterns.Select(static pattern => $"'{KeyInput.Show(pattern.Text)}'")]);
        string action = $"Export the keys {selection} of {source.Name} to '{path}'";
        if (await ConfirmAsync(action, $"{action}?"))
        {
            // After a loss of data, an empty export must not replace the last good one.
            bool canBeEmpty = !Stale && new FileInfo(path) is not { Exists: true, Length: > EmptyExportBytes };
            int count = await KeyExport.WriteAsync(path, Force, ReadKeysAsync(source, patterns, canBeEmpty));
            await InformAsync($"Exported {Phrases.Count(count, "key")} ({selection}) of {source.Name} to '{path}'.");
        }
    }

    private async IAsyncEnumerable<KeyEntry> ReadKeysAsync(
        DataSource source,
        List<KeyPattern> patterns,
        bool canBeEmpty
    )
    {
        var reader = new KeyReader(source);
        HashSet<string> exportedNames = [];
        foreach (KeyPattern pattern in patterns)
        {
            bool hasMatch = false;
            await foreach (KeyEntry key in reader.ReadCompletelyAsync(pattern, StopToken))
            {
                hasMatch = true;
                if (exportedNames.Add(key.Name))
                {
                    yield return key;
                }
            }

            if (!hasMatch && !(canBeEmpty && pattern.IsWholePrefix))
            {
                throw CreateNotFoundError(pattern, source);
            }
        }
    }
}
