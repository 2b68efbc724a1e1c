using System.Text;
using ConsulPets.Reports;

namespace ConsulPets.Engine.Reports;

/// <summary>The job of GitHub Actions or Azure DevOps that runs this process.</summary>
internal static class CIJob
{
    // GitHub drops the whole summary of a step above 1 MiB.
    private const int MaxSummaryBytes = 1_000_000;

    public static CISystem Current
    {
        get
        {
            if (IsTrue("GITHUB_ACTIONS"))
            {
                return CISystem.GitHub;
            }

            return IsTrue("TF_BUILD") ? CISystem.Azure : CISystem.None;
        }
    }

    /// <summary>Whether any pipeline runs this process. GitLab and most others set CI.</summary>
    public static bool IsRunning =>
        Current != CISystem.None
        || IsTrue("CI")
        || Environment.GetEnvironmentVariable("JENKINS_URL") is { Length: > 0 };

    /// <summary>
    /// Adds a report to the summary of the job. A failure is only a line in the log, because it says nothing about
    /// Consul.
    /// </summary>
    /// <returns>A line for the log, or null.</returns>
    public static async Task<string?> AddSummaryAsync(Report report, CancellationToken cancellationToken)
    {
        try
        {
            if (Current == CISystem.Azure)
            {
                // The agent uploads the file later, and empties its folder after the job.
                string folder = UserFile.FromVariable("AGENT_TEMPDIRECTORY") ?? Path.GetTempPath();
                string path = Path.GetFullPath(Path.Combine(folder, $"Consul-{Guid.NewGuid().ToString()[..8]}.md"));
                await File.WriteAllTextAsync(path, MarkdownReport.Render(report), cancellationToken);
                return JobLog.FormatUploadCommand(path);
            }

            if (Current == CISystem.GitHub && UserFile.FromVariable("GITHUB_STEP_SUMMARY") is { } summaryPath)
            {
                byte[] text = Encoding.UTF8.GetBytes($"\n{MarkdownReport.Render(report)}");
                await using var file = new FileStream(summaryPath, FileMode.Append);
                if (file.Length + text.Length > MaxSummaryBytes)
                {
                    return "The report is too large for the job summary. To save it as a file, use -ReportPath.";
                }

                await file.WriteAsync(text, cancellationToken);
            }

            return null;
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            return $"Cannot write the job summary. {exception.Message}";
        }
    }

    private static bool IsTrue(string variable) =>
        bool.TryParse(Environment.GetEnvironmentVariable(variable), out bool value) && value;
}
