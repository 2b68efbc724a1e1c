using System.Management.Automation;
using ConsulPets.Security;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Commands that write Secrets are killed after their writes, and the same command continues.</summary>
public sealed class KilledRotationScenario(ITestOutputHelper output)
{
    [SandboxFact]
    public void Secure_set_keeps_its_secrets_when_its_creation_is_killed()
    {
        const string Command = "New-ConsulPetSet consul -Image $image -Replicas 1 -Ephemeral -Secure";
        using var ns = new TestNamespace(ClusterKind.Sandbox, "creation");
        using Shell shell = ns.OperatorShell();
        var writes = new List<string>();
        Dictionary<string, string> secrets = [];

        // A later run does not write a Secret again that exists, but all other objects.
        while (
            KilledProcess.Run(
                ns,
                Command,
                writes.Select(static write => write.Split(' ')[0]).Where(static kind => kind != "Secret")
            )
                is { } write
        )
        {
            writes.Add(write);
            Dictionary<string, string> stored = SecretsOfSet(ns);
            Assert.Empty(secrets.Except(stored));
            secrets = stored;
        }

        output.WriteLine($"killed after {string.Join(", ", writes)}");
        Assert.Equal(
            ["Secret", "Secret", "Secret", "ConfigMap"],
            writes[..4].Select(static write => write.Split(' ')[0])
        );

        // On a busy machine, a process can write the StatefulSet before it is killed. Then the last run has nothing to
        // write.
        Assert.Equal(["consul"], ns.Api.Names("statefulsets"));
        shell.Ok("Wait-ConsulPetSet consul @kube -TimeoutSeconds 300");
        Assert.Equal(secrets, SecretsOfSet(ns));

        // Only the token in the Secret gives access.
        Assert.Equal("consul-0", shell.One("Get-ConsulRaftPeer -PetSet consul @kube").Text("Name"));
    }

    [SandboxFact]
    public void Same_command_continues_a_rotation_whose_process_was_killed()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "rotation");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure {ShortTimersWithWan}");
        string token = ns.Api.ConsulToken("consul")!;
        string oldKey = ns.GossipKey("consul");
        Dictionary<string, string> uids = ns.Api.PodUids();
        using var writer = new SteadyWriter(ns, "consul-0", "consul-1", "consul-2");

        Assert.Equal(
            Enum.GetNames<GossipKeyRotationStep>()
                .Except([nameof(GossipKeyRotationStep.Correct), nameof(GossipKeyRotationStep.Share)]),
            KilledProcess.RunToEnd(ns, "Update-ConsulGossipKey consul", nameof(GossipKeyRotationStep.Finish)).Distinct()
        );
        string keyring = ns.Api.GetConsul("consul-1", "operator/keyring").GetRawText();
        Assert.DoesNotContain(oldKey, keyring, StringComparison.Ordinal);
        Assert.Contains(ns.GossipKey("consul"), keyring, StringComparison.Ordinal);

        IReadOnlyList<PSObject> before = shell.Ok("Get-ConsulServerCertificate consul @kube").Output;
        Assert.Equal(
            Enum.GetNames<CertificateRotationStep>(),
            KilledProcess
                .RunToEnd(ns, "Update-ConsulServerCertificate consul", Enum.GetNames<CertificateRotationStep>()[^1])
                .Distinct()
        );
        IReadOnlyList<PSObject> after = shell.Ok("Get-ConsulServerCertificate consul @kube").Output;
        Assert.Equal(["consul-0", "consul-1", "consul-2"], after.Select(static certificate => certificate.Text("Pet")));
        Assert.All(after, certificate =>
        {
            Assert.Equal("True", certificate.Text("IsCurrent"));
            Assert.InRange((int)certificate.Properties["DaysLeft"].Value, 3640, 3650);
            Assert.Contains("server.dc1.consul", (IList<string>)certificate.Properties["Names"].Value);
            Assert.DoesNotContain(
                certificate.Text("SerialNumber"),
                before.Select(static old => old.Text("SerialNumber"))
            );
        });
        Assert.Equal(token, ns.Api.ConsulToken("consul"));
        Assert.Equal(uids, ns.Api.PodUids());
        writer.AssertNothingLost();

        // A server that starts again joins with the new key.
        shell.Ok("Restart-ConsulPet consul-2 @kube -Wait");
        Assert.Equal(3, shell.Ok("Get-ConsulMember -PetSet consul @kube").Output.Count);
    }

    private static Dictionary<string, string> SecretsOfSet(TestNamespace ns) =>
        ns
            .Api.List("secrets")
            .Select(static secret =>
                (
                    Name: secret.GetProperty("metadata").GetProperty("name").GetString()!,
                    Data: secret.GetProperty("data").GetRawText()
                )
            )
            .Where(static secret => secret.Name.StartsWith("consul-", StringComparison.Ordinal))
            .ToDictionary(static secret => secret.Name, static secret => secret.Data);
}
