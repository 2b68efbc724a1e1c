using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Helm;

namespace ConsulPets.Engine.Helm;

/// <summary>
/// A requested <c>helm upgrade</c>. Its values are in a private folder, so Helm later writes what its dry run has
/// shown, even if a file changes meanwhile.
/// </summary>
/// <param name="options">The user's own options for Helm.</param>
internal sealed class HelmUpgrade(string chart, string? version, IReadOnlyList<string> options) : IDisposable
{
    private readonly TemporaryPath folder = TemporaryPath.CreateFolder();
    private readonly List<(string Source, string Name)> valueFiles = [];
    private JsonElement setValues;
    private bool replacesValues;

    /// <summary>Adds a file of -Values.</summary>
    /// <param name="path">A full path, or a URL that Helm or one of its plugins reads.</param>
    /// <exception cref="ConsulPetsException">InFileUnreadable.</exception>
    public void AddFile(string path)
    {
        replacesValues = true;
        if (IsUrl(path))
        {
            valueFiles.Add((path, "the URL in -Values"));
            return;
        }

        string text;
        try
        {
            text = UserFile.ReadText(path);
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            throw UserFile.CreateReadError(ErrorId.InFileUnreadable, path, "Check the path in -Values.", exception);
        }

        AddText(text, path);
    }

    /// <summary>Adds the values of -Set, which take precedence over the files before them.</summary>
    public void AddValues(JsonObject settings)
    {
        JsonObject values = ReleaseValues.Nest(settings);
        setValues = JsonSerializer.SerializeToElement(values);
        AddText(YamlJson.Write(values), "-Set");
    }

    public static bool IsUrl(string path) => path.Contains("://", StringComparison.Ordinal);

    /// <summary>Lets Helm render the chart in a dry run.</summary>
    /// <exception cref="ConsulPetsException">HelmFailed, HelmNotUsable, and others.</exception>
    public async Task<ReleaseTarget> RenderAsync(
        HelmProgram helm,
        ReleaseHistory history,
        CancellationToken cancellationToken
    )
    {
        Task<HelmResult> dryRun = helm.RunAsync(
            GetArguments(history.Name, version, "--dry-run=server", "--output=json"),
            cancellationToken
        );
        await Task.WhenAll(helm.ReadVersionAsync(cancellationToken), dryRun);
        HelmRevision current = await history.ReadAsync(history.Current, cancellationToken);
        HelmResult result = await dryRun;
        if (result.ExitCode != 0)
        {
            string error = ReleaseTarget.HideSecrets(result.Error, current, current with { Values = setValues });
            throw CreateError(history, RestoreFileNames(error));
        }

        HelmRevision revision = HelmRevision.Parse(ParseOutput(history, result.Output), created: null);

        // A repository can get a newer version between the two runs of Helm.
        return new ReleaseTarget(revision, current, GetArguments(history.Name, revision.Version))
        {
            Failed =
                history.Newest == history.Current ? null : await history.ReadAsync(history.Newest, cancellationToken),
            IsAppliedByServer = revision.IsAppliedByServer,
            ForcesConflicts = HelmOptions.Contains(options, "--force-conflicts"),
            Hooks = HelmOptions.Contains(options, "--no-hooks") ? [] : ReleaseTarget.SelectHooks(revision, "upgrade"),
        };
    }

    public void Dispose() => folder.Dispose();

    private static ConsulPetsException CreateError(ReleaseHistory history, string reason) =>
        new(
            ErrorId.HelmFailed,
            $"The dry run of Helm has failed: {reason} The release '{history.Name}' is unchanged.",
            "Correct the chart or the values, then retry.",
            history.FullName
        );

    // Helm can print lines before its result, for example when it pulls a chart from a registry.
    private static JsonElement ParseOutput(ReleaseHistory history, string output)
    {
        string? json = output.Split('\n').LastOrDefault(static line => line.StartsWith('{'));
        try
        {
            return JsonSerializer.Deserialize<JsonElement>(json ?? string.Empty, JsonObjects.Readable);
        }
        catch (JsonException)
        {
            throw CreateError(history, "its output is not JSON.");
        }
    }

    private void AddText(string text, string name)
    {
        string path = Path.Combine(folder.FullName, FormattableString.Invariant($"{valueFiles.Count}.yaml"));
        using (var writer = new StreamWriter(UserFile.CreateSecret(path)))
        {
            writer.Write(text);
        }

        valueFiles.Add((path, name));
    }

    private string RestoreFileNames(string message) =>
        valueFiles.Aggregate(message, static (text, file) =>
            text.Replace(file.Source, file.Name, StringComparison.Ordinal)
        );

    private List<string> GetArguments(string release, string? chartVersion, params string[] modeOptions)
    {
        List<string> arguments = ["upgrade", .. modeOptions];
        if (chartVersion is not null)
        {
            arguments.Add($"--version={chartVersion}");
        }

        if (HelmOptions.ChooseValuesOption(options, replacesValues) is { } valuesOption)
        {
            arguments.Add(valuesOption);
        }

        // Helm reads this option as a line of CSV.
        arguments.AddRange(
            valueFiles.Select(static file =>
                $"--values=\"{file.Source.Replace("\"", "\"\"", StringComparison.Ordinal)}\""
            )
        );
        return [.. arguments, .. options, "--", release, chart];
    }
}
