using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>Steps that reach a server from its node, for faults that Kubernetes cannot cause.</summary>
public static class NodeSteps
{
    /// <summary>
    /// Runs iptables in the network of a Pod. The test cluster has no plugin that enforces NetworkPolicies.
    /// </summary>
    public static void RunIptables(this TestNamespace ns, string pod, string arguments) =>
        ns.RunOnNode(pod, $"nsenter -t $pid -n iptables {arguments}");

    /// <summary>Runs a script outside of the container. <c>$pid</c> is the Consul process of the Pod.</summary>
    public static void RunOnNode(this TestNamespace ns, string pod, string script)
    {
        string address = ns.Api.Get("pods", pod).At("status.podIP").GetString()!;
        using var process = Process.Start(
            "bash",
            ["-ec", $"pid=$(pgrep -n -f -- '[-]advertise={address} '); {script}"]
        );
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
    }
}
