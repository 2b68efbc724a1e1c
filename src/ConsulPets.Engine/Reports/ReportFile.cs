using ConsulPets.Reports;

namespace ConsulPets.Engine.Reports;

/// <summary>Writes a report in the format that the extension names.</summary>
internal static class ReportFile
{
    public static Func<Report, string> GetRenderer(string path) =>
        Path.GetExtension(path).ToUpperInvariant() switch
        {
            ".HTML" or ".HTM" => HtmlReport.Render,
            ".MD" => MarkdownReport.Render,
            ".XML" => JUnitReport.Render,
            _ => throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"The extension of '{path}' is not a report format.",
                "Specify a file that ends with .html, .md, or .xml (JUnit).",
                path
            )
            {
                EndsCommand = true,
            },
        };

    public static Task WriteAsync(string path, Report report, CancellationToken cancellationToken) =>
        UserFile.WriteAsync(
            path,
            overwrites: true,
            async temporaryPath =>
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                Func<Report, string> render = GetRenderer(path);
                string text = render(report).Replace("\r\n", "\n", StringComparison.Ordinal);
                await File.WriteAllTextAsync(temporaryPath, text, cancellationToken);
                return path;
            },
            ErrorId.ReportUnwritable,
            "Specify a file in a folder that you can write to."
        );
}
