using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Waits for what the cluster does by itself. The timeout is only reached if it never happens, also on a busy machine.
/// </summary>
public static class Wait
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    public static void Until(Func<bool> condition, string failure) => Until(condition, () => failure);

    public static void Until(Func<bool> condition, Func<string> failure)
    {
        if (!IsTrueWithin(Timeout, condition))
        {
            Assert.Fail(failure());
        }
    }

    public static bool IsTrueWithin(TimeSpan timeout, Func<bool> condition)
    {
        long startTimestamp = Stopwatch.GetTimestamp();
        while (!condition())
        {
            TimeSpan elapsed = Stopwatch.GetElapsedTime(startTimestamp);
            if (elapsed > timeout)
            {
                return false;
            }

            // Many conditions are whole commands, which would take the processors from the servers during a long wait.
            Thread.Sleep(Math.Clamp((int)(elapsed.TotalMilliseconds / 5), 200, 2000));
        }

        return true;
    }
}
