using System.Management.Automation;
using System.Reflection;

namespace ConsulPets.Hosting;

/// <summary>
/// With -Debug, PowerShell asks after each verbose message and warning of a compiled cmdlet. Without a terminal, this
/// ends the command.
/// </summary>
internal static class DebugPrompts
{
    /// <summary>Lets the preference variables decide, as they do for a function.</summary>
    public static void TurnOff(PSCmdlet cmdlet)
    {
        Dictionary<string, object> parameters = cmdlet.MyInvocation.BoundParameters;
        if (!LanguagePrimitives.IsTrue(parameters.GetValueOrDefault("Debug")))
        {
            return;
        }

        if (!parameters.ContainsKey("Verbose"))
        {
            SetProperty(
                cmdlet.CommandRuntime,
                "Verbose",
                GetPreference(cmdlet, "VerbosePreference") == ActionPreference.Continue
            );
        }

        if (!parameters.ContainsKey("WarningAction"))
        {
            SetProperty(cmdlet.CommandRuntime, "WarningPreference", GetPreference(cmdlet, "WarningPreference"));
        }
    }

    private static ActionPreference GetPreference(PSCmdlet cmdlet, string variable) =>
        LanguagePrimitives.TryConvertTo(cmdlet.GetVariableValue(variable), out ActionPreference value)
            ? value
            : ActionPreference.Continue;

    // The common parameters set these properties, and no public member does. If a later PowerShell lacks them, it keeps
    // its own behavior.
    private static void SetProperty(ICommandRuntime runtime, string property, object value) =>
        runtime
            .GetType()
            .GetProperty(property, BindingFlags.Instance | BindingFlags.NonPublic)
            ?.SetMethod?.Invoke(runtime, [value]);
}
