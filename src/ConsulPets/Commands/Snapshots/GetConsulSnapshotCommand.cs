using System.Management.Automation;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Hosting;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

/// <summary>Reads snapshot files, verifies them, and shows what they contain.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulSnapshot", DefaultParameterSetName = PathSet)]
[OutputType(typeof(ConsulSnapshot))]
public sealed class GetConsulSnapshotCommand : AsyncCmdlet
{
    private const string PathSet = "Path";
    private const string LiteralPathSet = "LiteralPath";

    [Parameter(
        Mandatory = true,
        Position = 0,
        ParameterSetName = PathSet,
        ValueFromPipeline = true,
        ValueFromPipelineByPropertyName = true
    )]
    [ValidateNotNullOrEmpty]
    [SupportsWildcards]
    public string[] Path { get; set; } = [];

    [Parameter(Mandatory = true, ParameterSetName = LiteralPathSet, ValueFromPipelineByPropertyName = true)]
    [Alias("PSPath")]
    [ValidateNotNullOrEmpty]
    public string[] LiteralPath { get; set; } = [];

    protected override async Task ProcessAsync()
    {
        bool isLiteral = ParameterSetName == LiteralPathSet;
        foreach (string path in isLiteral ? LiteralPath : Path)
        {
            bool isWildcard = !isLiteral && WildcardPattern.ContainsWildcardCharacters(path);
            string[] matches = await ResolvePathsAsync(path, isLiteral);
            foreach (string file in matches.Where(item => !isWildcard || !Directory.Exists(item)))
            {
                await ReportErrorsAsync(async () => await WriteAsync(await ReadAsync(file)));
            }
        }
    }

    private async Task<ConsulSnapshot> ReadAsync(string path)
    {
        using FileStream file = SnapshotFile.Open(path);
        SnapshotContent content = await SnapshotReader.ReadAsync(file, StopToken);
        return content.ToSnapshot(path, file.Length);
    }
}
