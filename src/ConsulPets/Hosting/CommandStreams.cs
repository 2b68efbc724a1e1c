using System.Management.Automation;
using System.Reflection;

namespace ConsulPets.Hosting;

/// <summary>Finds out where the results and the errors of a command go, so that a gate stays closed.</summary>
internal static class CommandStreams
{
    private const BindingFlags AnyProperty = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Returns the value of -InformationAction, or else of $InformationPreference.</summary>
    public static ActionPreference GetInformationPreference(PSCmdlet cmdlet) => GetPreference(cmdlet, "Information");

    public static bool StopsAtWarnings(PSCmdlet cmdlet) => GetPreference(cmdlet, "Warning") == ActionPreference.Stop;

    /// <summary>Returns whether the call hides its errors, with -ErrorAction or a redirection to $null.</summary>
    public static bool AreErrorsHidden(PSCmdlet cmdlet)
    {
        object? action = cmdlet.MyInvocation.BoundParameters.GetValueOrDefault("ErrorAction");
        bool areDiscarded = ReadProperty(ReadProperty(cmdlet.CommandRuntime, "ErrorOutputPipe"), "NullPipe") is true;
        return areDiscarded || action is ActionPreference.SilentlyContinue or ActionPreference.Ignore;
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

    // No public member shows the pipes. If a later PowerShell lacks a property, the answer is null.
    private static object? ReadProperty(object? owner, string property) =>
        owner?.GetType().GetProperty(property, AnyProperty)?.GetValue(owner);
}
