using System.Globalization;
using ConsulPets.Benchmarks.Images;
using ConsulPets.Benchmarks.Measuring;

namespace ConsulPets.Benchmarks.Rows;

/// <summary>Measures the import and the first command of a new session.</summary>
internal static class FreshRows
{
    private const string NoSuchNamespace = "bench-empty";

    public static async Task MeasureImportAsync()
    {
        string host = await CreateHostAsync();
        IReadOnlyList<double[]> medians = await Alternation.MeasureMediansAsync(
            Settings.Runs,
            new Candidate("bare", () => MeasureSessionAsync(host, string.Empty, string.Empty)),
            new Candidate("floor", () => MeasureSessionAsync(host, Settings.FloorManifest, string.Empty)),
            new Candidate("ours", () => MeasureSessionAsync(host, Settings.Manifest, string.Empty))
        );
        Report.PrintHeading("Import");
        Report.Print(
            new Row("import", "a C# module with one format file", medians[1][0], medians[2][0], 1.25)
            {
                Note = string.Create(
                    CultureInfo.InvariantCulture,
                    $"whole process: {medians[0][2]:0} ms without a module, {medians[1][2]:0} ms with the empty "
                        + $"module, {medians[2][2]:0} ms with ConsulPets"
                ),
            }
        );
    }

    public static async Task MeasureFirstCommandAsync()
    {
        string host = await CreateHostAsync();
        string baselineCommand = $"Get-FloorPod -KubeConfig '{Settings.KubeConfig}' -Namespace {NoSuchNamespace}";
        string moduleCommand = $"Get-ConsulPetSet -KubeConfig '{Settings.KubeConfig}' -Namespace {NoSuchNamespace}";
        IReadOnlyList<double[]> medians = await Alternation.MeasureMediansAsync(
            Settings.Runs,
            new Candidate("floor", () => MeasureSessionAsync(host, Settings.FloorManifest, baselineCommand)),
            new Candidate("ours", () => MeasureSessionAsync(host, Settings.Manifest, moduleCommand))
        );
        Report.PrintHeading("First command of a session");
        Report.Print(
            new Row(
                "first command, without the import",
                "HttpClient and JsonDocument",
                medians[0][1],
                medians[1][1],
                1.25
            )
        );
        Report.Print(
            new Row(
                "import and first command",
                "HttpClient and JsonDocument",
                medians[0][0] + medians[0][1],
                medians[1][0] + medians[1][1],
                null
            )
        );
        Report.Print(new Row("the whole process", "HttpClient and JsonDocument", medians[0][2], medians[1][2], null));
    }

    // The package of PowerShell's engine has no native code, but pwsh has. Otherwise, the import would measure the
    // compilation of the engine.
    private static async Task<string> CreateHostAsync() =>
        await ReadyToRunProgram.CopyAsync("host", "System.Management.Automation.dll");

    private static async Task<double[]> MeasureSessionAsync(string host, string manifest, string script)
    {
        ChildResult result = await ChildProcess.RunSelfAsync(host, "session", manifest, script);
        double[] figures =
        [
            .. result.Output.Split(' ').Select(static figure => double.Parse(figure, CultureInfo.InvariantCulture)),
        ];
        return [.. figures, result.Milliseconds];
    }
}
