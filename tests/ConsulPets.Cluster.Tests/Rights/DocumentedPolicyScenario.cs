using System.Net;

namespace ConsulPets.Cluster.Tests;

/// <summary>What the ACL policies of about_ConsulPets_Connections.md do not allow.</summary>
public sealed class DocumentedPolicyScenario
{
    [SandboxFact]
    public void Upgrade_needs_a_management_token_and_a_reader_skips_the_gossip_key()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "policies");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        string reader = ns.CreateAclToken("reader", DocumentedPolicy("reader"));
        string[] others =
        [
            ns.CreateAclToken("operator", DocumentedPolicy("operator")),
            ns.CreateAclToken("auditor", DocumentedPolicy("reader") + "acl = \"read\""),
        ];
        shell.WaitUntilStable();

        // The sandbox has one version of Consul, so another one can only be planned.
        var current = new Version(ns.Cluster.ConsulVersion);
        string upgrade =
            "Update-ConsulPetSet consul @kube -Image "
            + $"hashicorp/consul:{current.Major}.{current.Minor}.{current.Build + 1} -SnapshotPath . -WhatIf";
        shell.Ok(upgrade);
        foreach (string token in others)
        {
            ShellResult refused = shell.Run(
                $"{upgrade} -Token $token",
                ("token", new NetworkCredential(null, token).SecurePassword)
            );
            Assert.Contains(
                "is not allowed to save a snapshot",
                Assert.Single(refused.Errors).ToString(),
                StringComparison.Ordinal
            );
        }

        string check = "(Test-ConsulPetSet consul @kube -Token $token | Where-Object Name -eq GossipKey).ToString()";
        Assert.Matches(
            "^GossipKey: Skipped",
            shell.Ok(check, ("token", new NetworkCredential(null, reader).SecurePassword)).Output[0].ToString()
        );
    }
}
