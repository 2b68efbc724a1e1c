using System.Collections;
using System.Management.Automation;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace ConsulPets.Hosting;

/// <summary>
/// Refuses an empty value, as ValidateNotNullOrEmpty does. If nothing catches that error, PowerShell would skip the
/// statement with the gate. So the value then reaches the command, which refuses it with <see cref="FindError"/>.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class ValidateGateArgumentAttribute([CallerMemberName] string parameter = "") : ValidateArgumentsAttribute
{
    /// <summary>Whether only null is invalid.</summary>
    public bool AllowsEmpty { get; set; }

    internal static ErrorRecord? FindError(PSCmdlet cmdlet)
    {
        foreach ((string name, object? value) in cmdlet.MyInvocation.BoundParameters)
        {
            PropertyInfo? property = cmdlet.GetType().GetProperty(name);
            if (property?.GetCustomAttribute<ValidateGateArgumentAttribute>()?.IsInvalid(value) == true)
            {
                var exception = new ParameterBindingException($"The value of -{name} is empty. Specify a value.");
                return new ErrorRecord(exception, "ParameterArgumentValidationError", ErrorCategory.InvalidData, null);
            }
        }

        return null;
    }

    protected override void Validate(object? arguments, EngineIntrinsics engineIntrinsics)
    {
        if (!IsInvalid(arguments))
        {
            return;
        }

        var exception = new ValidationMetadataException("The argument is null or empty. Specify a value.");
        bool isCaught = ErrorHandlers.WouldCatch(new ParameterBindingException(exception.Message, exception));
        if (isCaught || HasDefault(engineIntrinsics))
        {
            throw exception;
        }
    }

    // PowerShell ignores a default that fails its validation.
    private bool HasDefault(EngineIntrinsics engine) =>
        engine.SessionState.PSVariable.GetValue("PSDefaultParameterValues") is IDictionary defaults
        && defaults
            .Keys.Cast<object>()
            .Any(key => $"{key}".EndsWith($":{parameter}", StringComparison.OrdinalIgnoreCase));

    private bool IsInvalid(object? value) =>
        value switch
        {
            null => true,
            "" or string[] { Length: 0 } => !AllowsEmpty,
            string[] items => items.Any(IsInvalid),
            _ => false,
        };
}
