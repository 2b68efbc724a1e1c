using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <summary>
/// Ends a script as <c>-ErrorAction Stop</c> does. Unlike <c>throw</c>, it does so with every $ErrorActionPreference.
/// </summary>
internal sealed class ScriptStopException : ActionPreferenceStopException
{
    public ScriptStopException(ErrorRecord error)
        : base(error.Exception.Message, error.Exception)
    {
        ErrorRecord = error;
        WasThrownFromThrowStatement = true;
    }

    public override ErrorRecord ErrorRecord { get; }
}
