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
        Dictionary<string, object> bound = cmdlet.MyInvocation.BoundParameters;
        if (!LanguagePrimitives.IsTrue(bound.GetValueOrDefault("Debug")))
        {
            return;
        }

        if (!bound.ContainsKey("Verbose"))
        {
            Set(cmdlet.CommandRuntime, "Verbose", Preference(cmdlet, "VerbosePreference") == ActionPreference.Continue);
        }

        if (!bound.ContainsKey("WarningAction"))
        {
            Set(cmdlet.CommandRuntime, "WarningPreference", Preference(cmdlet, "WarningPreference"));
        }
    }

    private static ActionPreference Preference(PSCmdlet cmdlet, string variable) =>
        LanguagePrimitives.TryConvertTo(cmdlet.GetVariableValue(variable), out ActionPreference value)
            ? value
            : ActionPreference.Continue;

    // The common parameters set these properties, and no public member does. If a later PowerShell lacks them, it keeps
    // its own behavior.
    private static void Set(ICommandRuntime runtime, string property, object value) =>
        runtime
            .GetType()
            .GetProperty(property, BindingFlags.Instance | BindingFlags.NonPublic)
            ?.SetMethod?.Invoke(runtime, [value]);
}
