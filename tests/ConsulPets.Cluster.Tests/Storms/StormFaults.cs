using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Win32.SafeHandles;

namespace ConsulPets.Cluster.Tests.Storms;

internal enum FaultKind
{
    KillCommand,
    FreezeCommand,
    SecondOperator,

    /// <summary>The command is frozen until a second operator has taken its Lease.</summary>
    Takeover,
    FailRequests,
    CrashServer,
    FreezeServer,
    CutOffServer,
    DeletePod,
    KillPod,
    DrainNode,
}

/// <summary>A fault of a round. None of them destroys a volume.</summary>
/// <param name="AfterWrites">
/// The number of the command's writes that precede it. With 0, it starts well before the command.
/// </param>
/// <param name="Pick">Selects the server, or the requests that fail.</param>
internal sealed record StormFault(FaultKind Kind, int AfterWrites, TimeSpan Delay, TimeSpan Duration, int Pick)
{
    /// <summary>How long before the command a fault starts, so that Consul knows of it.</summary>
    public static readonly TimeSpan LeadTime = TimeSpan.FromSeconds(14);

    public static StormFault Draw(Random random)
    {
        var kind = (FaultKind)random.Next(Enum.GetValues<FaultKind>().Length);
        bool isEarly = random.Next(2) == 0 && kind is FaultKind.FreezeServer or FaultKind.CutOffServer;
        return new(
            kind,
            isEarly ? 0 : (int)Math.Pow(14, random.NextDouble()),
            TimeSpan.FromSeconds(Math.Pow(random.NextDouble(), 3)),
            TimeSpan.FromSeconds(random.Next(5, 20)),
            random.Next()
        );
    }
}

/// <summary>
/// Causes and ends the faults of servers on the test cluster, whose containers are processes of this machine.
/// </summary>
internal sealed class StormFaults(TestNamespace ns, Timeline timeline)
{
    public static bool IsServer(string pod) => Regex.IsMatch(pod, @"^consul-\d$");

    /// <summary>Sends a signal, unless the process has ended.</summary>
    public static void Signal(int id, string signal)
    {
        using var kill = Process.Start("sh", ["-c", $"kill -{signal} {id} 2>/dev/null"]);
        kill.WaitForExit();
    }

    /// <param name="fault">The fault.</param>
    /// <param name="waitForFaultEnd">Returns when the fault is to end.</param>
    public void Inject(StormFault fault, Action waitForFaultEnd)
    {
        JsonElement[] pods = [.. ns.Api.List("pods").Where(static pod => IsServer(ClusterApi.NameOf(pod)))];
        JsonElement pod = pods.Length == 0 ? default : pods[fault.Pick % pods.Length];
        if (pods.Length == 0 || FindProcessId(pod) is not { } processId)
        {
            timeline.Add($"no fault {fault.Kind}: the server does not run");
            return;
        }

        string server = ClusterApi.NameOf(pod);
        timeline.Add($"FAULT {fault.Kind} {server}");
        switch (fault.Kind)
        {
            case FaultKind.CrashServer:
                Signal(processId, "KILL");
                return;
            case FaultKind.DeletePod or FaultKind.KillPod:
                new Kubectl(ns).Run(
                    $"delete pod {server} --wait=false --ignore-not-found "
                        + $"--grace-period={(fault.Kind == FaultKind.KillPod ? 1 : -1)}"
                );
                return;
            case FaultKind.FreezeServer:
                Signal(processId, "STOP");
                waitForFaultEnd();
                if (FindProcessId(pod) == processId)
                {
                    Signal(processId, "CONT");
                }

                break;
            case FaultKind.CutOffServer:
                CutOff(processId, waitForFaultEnd);
                break;
            default:
                Drain($"{pod.At("spec.nodeName")}");
                break;
        }

        timeline.Add($"end of {fault.Kind} {server}");
    }

    // The API server still reaches the server. The handle keeps the network of the Pod, because the process can end
    // meanwhile.
    private static void CutOff(int processId, Action waitForFaultEnd)
    {
        SafeFileHandle network;
        try
        {
            network = File.OpenHandle($"/proc/{processId}/ns/net");
        }
        catch (IOException)
        {
            return;
        }

        using (network)
        {
            ChangeFirewall("-A");
            waitForFaultEnd();
            ChangeFirewall("-D");
        }

        void ChangeFirewall(string change)
        {
            string script =
                "for chain in INPUT OUTPUT; do for p in tcp udp; "
                + $"do iptables -w {change} $chain -p $p -m multiport --ports 8300:8302 -j DROP; done; done";
            AdminProgram.Start(
                "nsenter",
                [$"--net=/proc/{Environment.ProcessId}/fd/{network.DangerousGetHandle()}", "sh", "-ec", script]
            );
        }
    }

    private void Drain(string node)
    {
        var kubectl = new Kubectl(ns);
        try
        {
            kubectl.Run($"drain {node} --pod-selector storm={ns.Name} --delete-emptydir-data --timeout=40s");
        }
        catch (InvalidOperationException exception)
        {
            // The disruption budget can block it until the set is healed.
            timeline.Add($"the drain gives up: {exception.Message.Trim().Split('\n')[^1]}");
        }
        finally
        {
            kubectl.Run($"uncordon {node}");
        }
    }

    // The address can already belong to another Pod, so the namespace must match too.
    private int? FindProcessId(JsonElement pod)
    {
        if (!pod.At("status").TryGetProperty("podIP", out JsonElement address))
        {
            return null;
        }

        foreach (string folder in Directory.EnumerateDirectories("/proc"))
        {
            try
            {
                if (
                    int.TryParse(Path.GetFileName(folder), out int id)
                    && File.ReadAllText($"{folder}/cmdline").Split('\0')
                        is ["consul" or "/bin/consul", "agent", .. var arguments]
                    && arguments.Contains($"-advertise={address}")
                    && arguments.Contains($"-retry-join=consul.{ns.Name}.svc")
                )
                {
                    return id;
                }
            }
            catch (IOException)
            {
                // The process has ended.
            }
        }

        return null;
    }
}
