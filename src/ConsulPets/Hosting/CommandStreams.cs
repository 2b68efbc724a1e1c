using System.Management.Automation;
using System.Management.Automation.Language;
using System.Reflection;

namespace ConsulPets.Hosting;

/// <summary>Finds out where a script sends the results and the information of a command.</summary>
internal static class CommandStreams
{
    private const BindingFlags AnyProperty = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Returns the value of -InformationAction, or else of $InformationPreference.</summary>
    public static ActionPreference GetInformationPreference(PSCmdlet cmdlet) => GetPreference(cmdlet, "Information");

    public static bool StopsAtWarnings(PSCmdlet cmdlet) => GetPreference(cmdlet, "Warning") == ActionPreference.Stop;

    /// <summary>
    /// Returns whether information goes to a file or to $null, or whether the command itself has a redirection for it.
    /// A caller that merges the streams of a whole script does not expect another object among this command's results.
    /// </summary>
    public static bool IsInformationRedirected(PSCmdlet cmdlet)
    {
        object? pipe = ReadProperty(cmdlet.CommandRuntime, "InformationOutputPipe");
        bool endsInFile = ReadProperty(pipe, "PipelineProcessor") is not null;
        return endsInFile || ReadProperty(pipe, "NullPipe") is true || HasOwnRedirection(cmdlet);
    }

    /// <summary>Returns whether the call hides its errors, with -ErrorAction or a redirection to $null.</summary>
    public static bool AreErrorsHidden(PSCmdlet cmdlet)
    {
        object? action = cmdlet.MyInvocation.BoundParameters.GetValueOrDefault("ErrorAction");
        bool areDiscarded = ReadProperty(ReadProperty(cmdlet.CommandRuntime, "ErrorOutputPipe"), "NullPipe") is true;
        return areDiscarded || action is ActionPreference.SilentlyContinue or ActionPreference.Ignore;
    }

    /// <summary>Returns whether PowerShell formats the results for a reader, because nothing else takes them.</summary>
    public static bool AreResultsDisplayed(PSCmdlet cmdlet) =>
        FindNextCommandName(cmdlet) is "Out-Default" or "Out-Host" or "Format-Table";

    /// <summary>
    /// Returns whether the results go straight to the screen. Those of Format-Table can go to a file.
    /// </summary>
    public static bool AreResultsSentToHost(PSCmdlet cmdlet)
    {
        bool areDiscarded = ReadProperty(ReadProperty(cmdlet.CommandRuntime, "OutputPipe"), "NullPipe") is true;
        return !areDiscarded && FindNextCommandName(cmdlet) is "Out-Default" or "Out-Host";
    }

    /// <summary>Returns the later commands of the pipeline. Null if PowerShell does not show them.</summary>
    public static List<object>? FindLaterCommands(PSCmdlet cmdlet)
    {
        List<object> commands = [];
        object? runtime = cmdlet.CommandRuntime;
        while (runtime is not null)
        {
            object? processor = ReadProperty(ReadProperty(runtime, "OutputPipe"), "DownstreamCmdlet");
            if (ReadProperty(processor, "Command") is { } command)
            {
                commands.Add(command);
            }

            runtime = ReadProperty(processor, "CommandRuntime");
        }

        int expectedCount = cmdlet.MyInvocation.PipelineLength - cmdlet.MyInvocation.PipelinePosition;
        return commands.Count < expectedCount ? null : commands;
    }

    /// <summary>
    /// Returns whether PowerShell is known to pass errors to no handler. In a nested pipeline, it ignores the handlers
    /// that the call stack shows.
    /// </summary>
    public static bool AreHandlersInactive(PSCmdlet cmdlet)
    {
        object? context = ReadProperty(cmdlet.CommandRuntime, "Context");
        return ReadProperty(context, "PropagateExceptionsToEnclosingStatementBlock") is false;
    }

    private static ActionPreference GetPreference(PSCmdlet cmdlet, string stream)
    {
        object? value = cmdlet.MyInvocation.BoundParameters.GetValueOrDefault($"{stream}Action");
        value ??= cmdlet.GetVariableValue($"{stream}Preference");
        bool isValid = LanguagePrimitives.TryConvertTo(value, out ActionPreference preference);
        return isValid ? preference : ActionPreference.SilentlyContinue;
    }

    private static string? FindNextCommandName(PSCmdlet cmdlet)
    {
        object? pipe = ReadProperty(cmdlet.CommandRuntime, "OutputPipe");
        object? nextCommand = ReadProperty(pipe, "DownstreamCmdlet");
        return (ReadProperty(nextCommand, "CommandInfo") as CommandInfo)?.Name;
    }

    private static bool HasOwnRedirection(PSCmdlet cmdlet)
    {
        // The reference assembly is older than this property.
        string text = $"{ReadProperty(cmdlet.MyInvocation, "Statement")}";
        ScriptBlockAst statement = Parser.ParseInput(text, out _, out _);
        return statement.Find(node => node is CommandAst, searchNestedScriptBlocks: false) is CommandAst command
            && command.Redirections.Any(RedirectsInformation);

        static bool RedirectsInformation(RedirectionAst redirection) =>
            redirection.FromStream is RedirectionStream.Information or RedirectionStream.All;
    }

    // No public member shows the pipes. If a later PowerShell lacks a property, the answer is null.
    private static object? ReadProperty(object? owner, string property) =>
        owner?.GetType().GetProperty(property, AnyProperty)?.GetValue(owner);
}
