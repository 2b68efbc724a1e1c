using System.Management.Automation;
using ConsulPets.Reports;

namespace ConsulPets.Hosting;

/// <summary>Writes the lines that replace the progress bar if there is no terminal.</summary>
internal static class ProgressLog
{
    private static bool UsesStandardError => string.IsNullOrEmpty(Environment.GetEnvironmentVariable("TF_BUILD"));

    public static void Write(PSCmdlet cmdlet, string text)
    {
        // $ProgressPreference does not count, because CI scripts set it to hide the bar.
        InvocationInfo invocation = cmdlet.MyInvocation;
        bool isSilent =
            invocation.BoundParameters.GetValueOrDefault("ProgressAction")
            is ActionPreference.SilentlyContinue
                or ActionPreference.Ignore;
        if (isSilent || !Console.IsOutputRedirected || invocation.PipelinePosition != invocation.PipelineLength)
        {
            return;
        }

        if (UsesStandardError)
        {
            // A shell script that captures the output must get only the objects.
            Console.Error.WriteLine(ReportText.Sanitize(text));
        }
        else if (cmdlet.Host.Name == "ConsoleHost")
        {
            // Azure Pipelines can fail a step that writes to standard error. Other hosts, such as jobs, need standard
            // output for their protocol.
            Console.Out.WriteLine(ReportText.Sanitize(text));
        }
    }
}
