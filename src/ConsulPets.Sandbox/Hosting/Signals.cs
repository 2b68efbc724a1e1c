using System.Runtime.InteropServices;
using Microsoft.Extensions.Hosting;

namespace ConsulPets.Sandbox.Hosting;

/// <summary>
/// Turns Ctrl-C, SIGTERM, and a closed terminal into a cancellation, so that the sandbox can end its processes first.
/// </summary>
internal sealed class Signals : IDisposable
{
    private readonly CancellationTokenSource source = new();
    private readonly PosixSignalRegistration[] registrations;

    public Signals() =>
        registrations = [
            .. new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP }.Select(signal =>
                PosixSignalRegistration.Create(signal, HandleSignal)
            ),
        ];

    public CancellationToken ShutdownToken => source.Token;

    /// <summary>Whether Ctrl-C belongs to a program that shares the terminal.</summary>
    public bool IgnoreInterrupt { get; set; }

    public void Dispose()
    {
        Array.ForEach(registrations, static registration => registration.Dispose());
        source.Dispose();
    }

    private void HandleSignal(PosixSignalContext context)
    {
        context.Cancel = true;
        if (context.Signal != PosixSignal.SIGINT || !IgnoreInterrupt)
        {
            _ = source.CancelAsync();
        }
    }
}

/// <summary>Keeps the API server from stopping at Ctrl-C, which may be for a command in the shell.</summary>
internal sealed class SignalFreeLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
