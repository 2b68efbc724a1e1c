using System.Management.Automation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Converts old PetSet manifests for current Kubernetes versions, and explains each change.</summary>
[Cmdlet(VerbsData.ConvertFrom, "PetSetManifest", DefaultParameterSetName = PathSet)]
[OutputType(typeof(ConsulPetManifest), typeof(string))]
public sealed class ConvertFromPetSetManifestCommand : AsyncCmdlet
{
    private const string PathSet = "Path";
    private const string LiteralPathSet = "LiteralPath";
    private const string InputSet = "InputObject";
    private readonly ManifestInput input = new();
    private bool hasWritten;

    [Parameter(Mandatory = true, Position = 0, ParameterSetName = PathSet)]
    [ValidateNotNullOrEmpty]
    [SupportsWildcards]
    public string[] Path { get; set; } = [];

    [Parameter(Mandatory = true, ParameterSetName = LiteralPathSet)]
    [Alias("PSPath", "FullName")]
    [ValidateNotNullOrEmpty]
    public string[] LiteralPath { get; set; } = [];

    [Parameter(Mandatory = true, ValueFromPipeline = true, ParameterSetName = InputSet)]
    [AllowEmptyString]
    public object InputObject { get; set; } = string.Empty;

    [Parameter]
    public SwitchParameter AsYaml { get; set; }

    protected override async Task ProcessAsync()
    {
        if (ParameterSetName == InputSet)
        {
            await ConvertAsync(input.Add(InputObject));
            return;
        }

        bool isLiteral = ParameterSetName == LiteralPathSet;
        foreach (string path in isLiteral ? LiteralPath : Path)
        {
            await ReportErrorsAsync(async () =>
            {
                string[] files = await ManifestParameter.FindFilesAsync(this, path, isLiteral);
                await ConvertAsync(files.Select(static file => ((string?)null, (string?)file)));
            });
        }
    }

    protected override Task EndAsync() => ConvertAsync(input.Flush());

    private async Task ConvertAsync(IEnumerable<(string? Text, string? Path)> manifests)
    {
        foreach ((string? text, string? path) in manifests)
        {
            await ReportErrorsAsync(async () =>
            {
                string?[] files = Directory.Exists(path)
                    ? [.. await ManifestParameter.FindFilesAsync(this, path, isLiteral: true)]
                    : [path];
                foreach (string? file in files)
                {
                    string content = text ?? await ManifestFile.ReadAsync(file!, StopToken);
                    await WriteManifestAsync(ManifestConverter.Convert(content, file));
                }
            });
        }
    }

    private async Task WriteManifestAsync(ConvertedManifest conversion)
    {
        if (!AsYaml)
        {
            await WriteAllAsync(conversion.Manifests);

            return;
        }

        foreach (ConsulPetManifestChange change in conversion.Manifests.SelectMany(static manifest => manifest.Changes))
        {
            await ManifestParameter.ReportAsync(this, change);
        }

        // The separator keeps the YAML valid if the user redirects all output to one file.
        bool needsSeparator = hasWritten && !conversion.Text.StartsWith("---", StringComparison.Ordinal);
        hasWritten = true;
        await WriteAsync(needsSeparator ? $"---\n{conversion.Text}" : conversion.Text);
    }
}
