using System.Collections;
using System.Management.Automation;
using System.Reflection;
using ConsulPets.TestKit;

namespace ConsulPets.FreshProcess;

/// <summary>
/// Opens the first six shells of a process in the worst order: five start while the first has cached PowerShell's
/// cmdlets, but not its providers. By chance, this order occurs in fewer than one of 100 processes.
/// </summary>
internal static class FirstShells
{
    private const BindingFlags PrivateMembers = BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    /// <summary>Prints one line for each shell: the name of the imported module, or the error.</summary>
    public static void Open()
    {
        Thread[] threads =
        [
            .. Enumerable.Range(0, 6).Select(static _ => new Thread(OpenShell) { IsBackground = true }),
        ];

        // The cache of providers is a ConcurrentDictionary. Its locks stop a thread that writes, but not one that
        // reads.
        var locks = (object[])ReadField(ReadField(GetCache("s_providerCache"), "_tables"), "_locks");
        Array.ForEach(locks, Monitor.Enter);

        threads[0].Start();
        WaitUntil(static () => GetCache("s_cmdletCache").Count > 0);
        foreach (Thread thread in threads[1..])
        {
            thread.Start();
            WaitUntil(() => !thread.IsAlive || thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
        }

        Array.ForEach(locks, Monitor.Exit);
        Array.ForEach(threads, static thread => thread.Join());
    }

    private static void OpenShell()
    {
        try
        {
            using var shell = new Shell();
            Console.WriteLine(shell.Ok("(Get-Module ConsulPets).Name").Output[0]);
        }
        catch (RuntimeException exception)
        {
            Console.WriteLine($"error: {exception.Message}");
        }
    }

    private static void WaitUntil(Func<bool> condition) =>
        Xunit.Assert.True(SpinWait.SpinUntil(condition, TimeSpan.FromMinutes(2)));

    private static IDictionary GetCache(string name)
    {
        Type helpers = typeof(PowerShell).Assembly.GetType(
            "System.Management.Automation.Runspaces.PSSnapInHelpers",
            throwOnError: true
        )!;
        object lazy = helpers.GetField(name, PrivateMembers)!.GetValue(null)!;
        return (IDictionary)lazy.GetType().GetProperty("Value")!.GetValue(lazy)!;
    }

    private static object ReadField(object owner, string name) =>
        owner.GetType().GetField(name, PrivateMembers)!.GetValue(owner)!;
}
