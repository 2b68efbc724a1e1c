using System.Management.Automation;
using System.Text.Json;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Secures an open set while a client writes. If everything runs, it has five servers, and the command is killed after
/// each kind of write.
/// </summary>
public sealed class ProtectScenario(ITestOutputHelper output)
{
    private static readonly string[] Servers =
    [
        .. Enumerable.Range(0, Tier.IsAll ? 5 : 3).Select(static ordinal => $"consul-{ordinal}"),
    ];

    [SandboxFact]
    public void Open_set_becomes_secure_without_losing_a_write()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "protect");
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("consul", $"-Replicas {Servers.Length} {ShortTimers}");

        // The session is older than the token and the CA.
        shell.Ok("Connect-ConsulPetSet consul @kube -Via PortForward");
        Dictionary<string, PSObject> before = shell.Servers();
        using var pods = new PodWatch(ns, Servers);
        Assert.Contains(
            "This cannot be undone",
            shell.Show("Protect-ConsulPetSet consul @kube -Enforce -WhatIf"),
            StringComparison.Ordinal
        );
        shell.Run("Protect-ConsulPetSet consul @kube -WarningAction Stop");
        Assert.Null(ns.Api.ConsulToken("consul"));

        ShellResult accepted = Protect(ns, shell, "Protect-ConsulPetSet consul", isPlain: true);
        Assert.Contains(
            "Agents without a gossip key: none",
            string.Concat(accepted.Warnings),
            StringComparison.Ordinal
        );
        Assert.Contains("other management tokens: none", string.Concat(accepted.Warnings), StringComparison.Ordinal);
        Assert.All(Servers, server =>
            Wait.Until(
                () => ns.Api.TryPutKey(server, "plain", isPlain: true),
                $"{server} rejects a client without a token"
            )
        );
        Assert.Equal(
            "Warning",
            shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Protection").Text("Result")
        );
        Assert.Equal("ProtectionNotSupported", shell.Run("Undo-ConsulPetSet consul @kube").ErrorId);
        Assert.Equal("OperationInProgress", shell.Run("Update-ConsulGossipKey consul @kube").ErrorId);

        // If everything runs, the killed commands leave no step for the last one, so it does not warn.
        Assert.Matches(
            Tier.IsAll ? @"\A\z" : @"\AClients that do not use .+ lose access\..*\z",
            string.Join('\n', Protect(ns, shell, "Protect-ConsulPetSet consul -Enforce", isPlain: false).Warnings)
        );

        // The clock starts again for each activity, so the waits of a rollout belong to its stage.
        Assert.DoesNotContain(shell.Host.Progress, progress =>
            progress.Activity == $"Protecting {ns.Name}/consul"
            && progress.StatusDescription.Contains("is not ready", StringComparison.Ordinal)
        );
        Assert.All(Servers, server => Assert.False(ns.Api.TryPutKey(server, "plain", isPlain: true)));
        Wait.Until(
            () => ns.Api.ConsulStatus("consul-0", "kv/plain", string.Empty) == 403,
            "a client without a token is not denied"
        );
        Assert.Equal("ProtectionNotSupported", shell.Run("Undo-ConsulPetSet consul @kube -ToRevision 1").ErrorId);
        shell.None("Compare-ConsulPetSet consul @kube");
        Assert.Equal(
            "Passed",
            shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Protection").Text("Result")
        );
        shell.Ok(
            "Protect-ConsulPetSet consul @kube; Update-ConsulGossipKey consul @kube; "
                + "Update-ConsulServerCertificate consul @kube"
        );
        shell.None(
            "Test-ConsulPetSet consul @kube | Where-Object Name -in GossipKey, Certificates, CA | "
                + "Where-Object Result -ne Passed"
        );
        Assert.Contains(ns.Api.List("events"), static item =>
            item.GetRawText().Contains("Protect-ConsulPetSet -Enforce", StringComparison.Ordinal)
        );
        pods.AssertReplaced(3);
        ns.AssertOperationDone(shell, before);
        ns.AssertNoSecretLeaked();
    }

    private ShellResult Protect(TestNamespace ns, Shell shell, string command, bool isPlain)
    {
        int fewestVoters = Servers.Length;
        using var writer = new SteadyWriter(ns, Put, Servers);
        var kinds = new List<string>();
        while (KilledProcess.Run(ns, command, kinds) is { } write)
        {
            output.WriteLine($"killed after {write}");
            kinds.Add(write.Split(' ')[0]);
            if (!Tier.IsAll)
            {
                break;
            }

            if (kinds[^1] == "ReleaseOperation")
            {
                kinds.Clear();
                AssertAllVote(ns);
            }
        }

        if (!Tier.IsAll)
        {
            Assert.Equal("Protect", shell.One("Get-ConsulPetSet consul @kube").Text("Operation"));
        }

        ShellResult result = shell.Ok($"{command} @kube");
        Assert.Null(shell.One("Get-ConsulPetSet consul @kube").Properties["Operation"].Value);
        AssertAllVote(ns);
        output.WriteLine(
            $"{command}: {writer.AssertNothingLost()} writes, none lost, "
                + $"at most {writer.LongestGap.TotalSeconds:0.0} s apart"
        );

        // So each server voted again before the next one left.
        Assert.InRange(fewestVoters, Servers.Length - 1, Servers.Length);
        return result;

        bool Put(string server, string key)
        {
            fewestVoters = Math.Min(
                fewestVoters,
                (key.EndsWith('0') ? ns.Api.TryCountVoters(server, isPlain) : null) ?? fewestVoters
            );
            return ns.Api.TryPutKey(server, key, isPlain: isPlain);
        }
    }

    // Autopilot reports status 200 only if all servers are healthy. On a busy machine, an election can begin at any
    // time.
    private static void AssertAllVote(TestNamespace ns)
    {
        Wait.Until(
            () => ns.Api.ConsulStatus("consul-0", "operator/autopilot/health", ns.Api.ConsulToken("consul")!) == 200,
            "a server is not healthy"
        );
        JsonElement peers = ns.Api.GetConsul("consul-0", "operator/raft/configuration").At("Servers");
        Assert.Equal(Servers.Length, peers.EnumerateArray().Count(static peer => peer.At("Voter").GetBoolean()));
    }
}
