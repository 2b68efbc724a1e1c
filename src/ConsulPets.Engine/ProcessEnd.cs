using System.Runtime.InteropServices;

namespace ConsulPets.Engine;

/// <summary>
/// The end of the process, at which no finally block runs. SIGHUP means that the terminal or the console window was
/// closed. SIGINT does not count, because PowerShell only stops the command.
/// </summary>
internal static class ProcessEnd
{
    // The field keeps the registrations alive. Since .NET 10, SIGTERM does not raise ProcessExit.
    private static readonly PosixSignalRegistration[] Signals =
    [
        PosixSignalRegistration.Create(PosixSignal.SIGTERM, static _ => Ending?.Invoke()),
        PosixSignalRegistration.Create(PosixSignal.SIGHUP, static _ => Ending?.Invoke()),
    ];

    static ProcessEnd() => AppDomain.CurrentDomain.ProcessExit += static (_, _) => Ending?.Invoke();

    /// <summary>Occurs while commands still run. A handler must not throw.</summary>
    public static event Action? Ending;
}
