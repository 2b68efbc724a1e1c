using System.Management.Automation;
using System.Net;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>The real Vault is the CA of the service mesh. Consul must have the provider 'vault'.</summary>
public sealed class VaultCAScenario
{
    private const string Restore = "$saved | Restore-ConsulSnapshot -PreviousPath $folder -SkipTest";

    [Scenario(ClusterKind.Sandbox, NeedsVault = true)]
    public void Vault_that_does_not_sign_fails_the_deep_check_until_it_is_healed(ClusterKind cluster)
    {
        using var mesh = new VaultMesh(cluster, "vault-ca", "-Replicas 1");
        mesh.AssertCheck("-Deep", "Passed: ");

        mesh.Vault.Seal();
        mesh.AssertCheck("-Deep", "Failed: .*Vault is sealed.* Unseal Vault");
        mesh.Vault.Unseal();
        mesh.AssertCheck(string.Empty, "Passed: ");

        mesh.Vault.WhileFrozen(() => mesh.AssertCheck("-Deep", "Failed: .*does not respond"));

        mesh.Vault.Revoke(mesh.Token);
        mesh.PasteWithNewToken(mesh.AssertCheck("-Deep", "Failed: .*403.*valid Vault token").Text("Fix"));
        mesh.AssertCheck("-Deep", "Passed: .*has signed");

        mesh.Vault.Delete("intermediate/roles/leaf-cert");
        mesh.AssertCheck("-Deep", "Failed: .*unknown role");
        mesh.Shell.Ok("Restart-ConsulPetSet consul @kube -Force");
        mesh.AssertCheck("-Deep", "Passed: .*has signed");
    }

    [Scenario(ClusterKind.Sandbox, NeedsVault = true)]
    public void Token_that_only_reads_passes_and_leaves_no_error_in_the_log(ClusterKind cluster)
    {
        const string Rules = """
            acl = "read"
            operator = "read"
            agent_prefix "" { policy = "read" }
            node_prefix "" { policy = "read" }
            service_prefix "" { policy = "read" }
            """;
        using var mesh = new VaultMesh(cluster, "vault-reader", "-Replicas 1 -Secure");
        mesh.Api.PutConsul("consul-0", "acl/policy", JsonSerializer.Serialize(new { Name = "reader", Rules }));
        var token = JsonElement.Parse(
            mesh.Api.PutConsul("consul-0", "acl/token", """{"Policies":[{"Name":"reader"}]}""")
        );
        mesh.Shell.Set("token", new NetworkCredential(string.Empty, $"{token.At("SecretID")}").SecurePassword);

        mesh.AssertCheck("-Deep -Token $token", "Passed: .*Not checked: whether the CA signs.*service:write");

        Assert.DoesNotContain("probe-ca", mesh.Shell.Show("Get-ConsulPetLog consul @kube"), StringComparison.Ordinal);
        mesh.AssertCheck("-Deep", "Passed: .*has signed");
    }

    [Scenario(ClusterKind.Sandbox, NeedsVault = true)]
    public void Restore_with_the_same_settings_does_not_mention_the_CA(ClusterKind cluster)
    {
        using var mesh = new VaultMesh(cluster, "vault-same", string.Empty);
        var data = new UserData(mesh.Ns);
        mesh.Save();

        string screen = mesh.Shell.Show($"{Restore} -WhatIf") + mesh.Shell.Show($"{Restore} -WarningAction Stop");

        Assert.Contains("Restored", screen, StringComparison.Ordinal);
        Assert.DoesNotContain("mesh CA", screen, StringComparison.Ordinal);
        data.AssertOnEveryServer();
    }

    // Without its CA, a server of Consul 1.8.7 does not stay the leader, so the restore itself fails.
    [Scenario(ClusterKind.Sandbox, NeedsVault = true, NeedsConsul = "1.15")]
    public void Restore_of_a_revoked_token_warns_with_the_command_that_heals_the_CA(ClusterKind cluster)
    {
        using var mesh = new VaultMesh(cluster, "vault-restore", string.Empty);
        var data = new UserData(mesh.Ns);
        string revokedToken = mesh.SaveAndReplaceToken();

        string plan = mesh.Shell.Show($"{Restore} -WhatIf");
        string warning = Assert.Single(mesh.Shell.Ok(Restore).Warnings);

        Assert.Matches(@"changes\s+the\s+credentials", plan);
        Assert.Matches("does not sign after the restore.*403", warning);
        Assert.DoesNotMatch($"{revokedToken}|{mesh.Token}", plan + warning);
        mesh.Shell.WaitForCheck("MeshCA", "Failed");
        mesh.PasteWithNewToken(warning.Split("run: ")[1]);
        mesh.AssertCheck(string.Empty, "Passed: ");
        mesh.AssertCheck("-Deep", "Passed: .*has signed");
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Sandbox, NeedsVault = true, NeedsConsul = "1.15")]
    public void Runbook_keeps_the_current_settings_through_a_restore(ClusterKind cluster)
    {
        using var mesh = new VaultMesh(cluster, "vault-keep", "-Replicas 1");
        mesh.SaveAndReplaceToken();

        mesh.Shell.Ok(
            $"$ca = Invoke-ConsulApi connect/ca/configuration consul @kube; {Restore}; "
                + "Invoke-ConsulApi connect/ca/configuration consul @kube -Method Put "
                + "-Body @{ Provider = $ca.Provider; Config = $ca.Config }"
        );

        mesh.AssertCheck("-Deep", "Passed: .*has signed");
    }

    private sealed class VaultMesh : IDisposable
    {
        public VaultMesh(ClusterKind cluster, string purpose, string parameters)
        {
            Ns = new TestNamespace(cluster, purpose);
            Shell = Ns.OperatorShell();
            try
            {
                Vault.Start("storage \"inmem_ha\" {}");
                Shell.Bootstrap("consul", $"{parameters} -ServerConfig @{{ connect = @{{ enabled = $true }} }}");
                UseNewToken();
            }
            catch
            {
                Dispose();
                throw;
            }
        }

        public Vault Vault { get; } = new();

        public TestNamespace Ns { get; }

        public ClusterApi Api => Ns.Api;

        public Shell Shell { get; }

        public string Token { get; private set; } = string.Empty;

        public PSObject AssertCheck(string parameters, string pattern)
        {
            PSObject check = Shell.One($"Test-ConsulPetSet consul @kube {parameters} | Where-Object Name -eq MeshCA");
            Assert.Matches($"^MeshCA: {pattern}", $"{check}");
            Assert.DoesNotContain(Token, $"{check} {check.Text("Fix")}", StringComparison.Ordinal);
            return check;
        }

        public void Save()
        {
            Shell.Set("folder", Ns.Folder);
            Shell.Set("saved", Shell.One("Save-ConsulSnapshot consul $folder @kube"));
        }

        /// <summary>Returns the token in the snapshot, which Vault has revoked.</summary>
        public string SaveAndReplaceToken()
        {
            string savedToken = Token;
            Save();
            UseNewToken();
            Vault.Revoke(savedToken);
            return savedToken;
        }

        /// <summary>Runs a suggested command, and answers its prompt.</summary>
        public void PasteWithNewToken(string command)
        {
            Token = Vault.CreateToken();
            Shell.Ok($"function Read-Host {{ $answer }}; {command}", ("answer", Token));
        }

        public void Dispose()
        {
            Shell.Dispose();
            Ns.Dispose();
            Vault.Dispose();
        }

        private void UseNewToken()
        {
            Token = Vault.CreateToken();
            var settings = new
            {
                Vault.Address,
                Token,
                RootPKIPath = "root",
                IntermediatePKIPath = "intermediate",
            };
            string body = JsonSerializer.Serialize(new { Provider = "vault", Config = settings });
            Api.PutConsul("consul-0", "connect/ca/configuration", body);
        }
    }
}
