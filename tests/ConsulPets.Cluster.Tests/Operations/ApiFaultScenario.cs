using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>The API server fails in every way at every kind of call that an operation makes.</summary>
public sealed class ApiFaultScenario
{
    private static readonly string[] Effects =
    [
        """ "effect": "status", "code": 429, "retryAfterSeconds": 1 """,
        """ "effect": "status", "code": 500 """,
        """ "effect": "status", "code": 409 """,
        """ "effect": "drop" """,
    ];

    // The calls of every operation. The Lease is renewed once between its two series of faults, because it would expire
    // during both.
    private static readonly string[] Calls =
    [
        """ "verb": "get", "resource": "statefulsets.apps" """,
        """ "verb": "patch", "resource": "statefulsets.apps" """,
        """ "verb": "list", "resource": "pods" """,
        """ "verb": "list", "resource": "persistentvolumeclaims" """,
        """ "verb": "get", "resource": "pods", "subresource": "proxy" """,
        """ "verb": "get", "resource": "leases.coordination.k8s.io" """,
        """ "verb": "update", "resource": "leases.coordination.k8s.io", "skip": 1 """,
        """ "verb": "watch", "resource": "pods" """,
        """ "verb": "watch", "resource": "statefulsets.apps" """,
    ];

    // Open watches end, and the resource versions from which they would continue expire.
    private static readonly string[] EndedWatches =
    [
        """ "verb": "list", "resource": "pods", "effect": "endWatches" """,
        """ "verb": "get", "resource": "statefulsets.apps", "effect": "endWatches" """,
        """ "verb": "list", "resource": "pods", "skip": 4, "effect": "expire" """,
    ];

    [SandboxFact]
    [Trait(Tier.Trait, Tier.CI)]
    public void Restart_and_resize_continue_when_the_API_server_fails()
    {
        using var ns = new TestNamespace(TestCluster.NewSandbox(), "faults");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        Dictionary<string, PSObject> before = shell.Servers();
        using var writer = new SteadyWriter(ns, [.. before.Keys]);

        RunWithFaults(
            ns,
            shell,
            "Restart-ConsulPetSet consul",
            """ "verb": "create", "resource": "pods", "subresource": "eviction" """
        );
        Dictionary<string, PSObject> restarted = shell.Servers();
        Assert.All(before, server => Assert.Equal(server.Value.Text("NodeId"), restarted[server.Key].Text("NodeId")));
        Assert.All(before, server => Assert.NotEqual(server.Value.Text("PodIP"), restarted[server.Key].Text("PodIP")));

        RunWithFaults(
            ns,
            shell,
            "Resize-ConsulPetSet consul 1 -VolumePolicy Delete",
            """ "verb": "update", "resource": "pods", "subresource": "proxy" """,
            """ "verb": "delete", "resource": "persistentvolumeclaims" """
        );
        Assert.Equal(restarted["consul-0"].Text("PodIP"), Assert.Single(shell.Servers().Values).Text("PodIP"));
        writer.AssertNothingLost();
    }

    // The faults begin with the first write. Until then, a command reports an error at once, because it has changed
    // nothing.
    private static void RunWithFaults(TestNamespace ns, Shell shell, string command, params string[] ownCalls)
    {
        // After a failed call of the Pod proxy, the module can switch to a port-forward, and would then miss the
        // remaining faults of the proxy.
        ns.Api.AddFault(
            $$"""{ "resource": "pods", "subresource": "portforward", "effect": "status", "code": 403, "namespace": "{{ns.Name}}" }"""
        );
        shell.WaitUntilStable();
        Queue<string> faults = new([
            .. ownCalls.Concat(Calls).SelectMany(static _ => Effects, static (call, effect) => $"{call}, {effect}"),
            .. EndedWatches,
        ]);
        using PowerShell run = shell.Create($"{command} @kube -Verbose");
        run.Streams.Verbose.DataAdding += (_, added) =>
        {
            while (
                $"{added.ItemAdded}".Contains(": written: ", StringComparison.Ordinal)
                && faults.TryDequeue(out string? fault)
            )
            {
                ns.Api.AddFault($$"""{ {{fault}}, "namespace": "{{ns.Name}}", "times": 1 }""");
            }
        };

        try
        {
            run.Invoke();
            Assert.Empty(run.Streams.Error);
            Assert.Empty(faults);
            Assert.DoesNotContain(ns.Api.PendingFaults(), static fault =>
                !fault.Contains("portforward", StringComparison.Ordinal)
            );
        }
        finally
        {
            // A remaining fault would hide the error that ended the test.
            ns.Api.RemoveFaults();
        }

        Assert.False(ns.HasOperation());
    }
}
