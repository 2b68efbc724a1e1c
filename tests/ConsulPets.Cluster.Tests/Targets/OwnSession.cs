using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Starts programs in a session of their own. On a busy machine, Linux gives each session the same processor time, and
/// each server has one. Programs that share the session of the tests can then miss the time limit for a connection.
/// </summary>
internal static class OwnSession
{
    public static ProcessStartInfo CreateStartInfo(string assembly, params string[] arguments) =>
        new("setsid", ["dotnet", Path.Combine(AppContext.BaseDirectory, assembly), .. arguments])
        {
            RedirectStandardOutput = true,
        };
}
