using System.IO.Compression;
using System.Management.Automation;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

public sealed partial class ClusterGoneScenario
{
    private const string Enable = "Enable-ConsulBackup consul @kube -StorageSize 1Gi";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsS3 = true)]
    public void Runbook_brings_back_the_servers_settings_keys_and_tokens_of_a_deleted_namespace(ClusterKind cluster)
    {
        using var store = new ObjectStore();
        using var ns = new TestNamespace(cluster, "rebuilt");
        store.Start(ns);
        (string token, string data, HashSet<string> tokens, string management, UserData everything) = BackUpAndDelete(
            cluster,
            store
        );

        using Shell shell = ns.OperatorShell();
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary
            {
                ["*-Consul*:KubeConfig"] = ns.KubeConfig,
                ["Enable-ConsulBackup:StorageSize"] = "1Gi",
                ["Save-ConsulSnapshot:Path"] = ns.Folder,
                ["Restore-ConsulSnapshot:PreviousPath"] = ns.Folder,
            }
        );
        // A command that this session lacks.
        shell.Ok(
            "function global:ConvertFrom-Json { @{ encrypt = "
                + "[string][Text.Json.Nodes.JsonNode]::Parse([string]$input)['encrypt'] } }"
        );
        foreach (string block in RunbookScenario.Blocks("cluster-gone.md"))
        {
            shell.Ok(
                block
                    .Replace("$gossipKey", "$global:gossipKey", StringComparison.Ordinal)
                    .Replace("kubectl", $"kubectl --kubeconfig '{ns.KubeConfig}'", StringComparison.Ordinal)
                    .Replace("backups.env", store.WriteEntries(), StringComparison.Ordinal)
            );
        }

        Assert.Equal(data, Data(ns));
        everything.AssertOnEveryServer(ns);
        Assert.Equal(
            (200, 403),
            (
                ns.Api.ConsulStatus("consul-0", "kv/app/a", token),
                ns.Api.ConsulStatus("consul-0", "kv/app/a", string.Empty)
            )
        );
        Assert.Subset(Tokens(ns), tokens);
        Assert.Equal(
            ("east", ns.Cluster.ConsulImage.Split(':')[^1]),
            (shell.One("$file").Text("Datacenter"), shell.One("$file").Text("ConsulVersion"))
        );
        Assert.Equal(
            2,
            store.Rclone("lsf", "--recursive", "--files-only", "--include=*.snap", "safe:consul").Split('\n').Length
        );

        // The size and the setting have changed since the backups were enabled.
        Assert.Equal(5, shell.Ok("Get-ConsulRaftPeer -PetSet consul").Output.Count);
        Assert.Contains(
            "\"warn\"",
            ns.Api.GetConsul("consul-4", "agent/self").At("DebugConfig").GetRawText(),
            StringComparison.OrdinalIgnoreCase
        );
        Assert.True(shell.One($"$gossipKey -ceq '{ns.GossipKey("consul")}'").BaseObject is true);
        Assert.True(shell.PassesQuietly(), shell.Show("Test-ConsulPetSet consul"));

        Assert.Equal(200, ns.Api.ConsulStatus("consul-0", "acl/tokens", management));
        shell.Ok(Assert.Single(DeleteCommand().Matches(shell.Host.Screen)).Value);
        Wait.Until(
            () => ns.Api.ConsulStatus("consul-0", "acl/tokens", management) == 403,
            "the token of the lost set still works"
        );
    }

    // At its end, the namespace searches for the entries of its Secrets.
    private static (
        string Token,
        string Data,
        HashSet<string> Tokens,
        string Management,
        UserData Everything
    ) BackUpAndDelete(ClusterKind cluster, ObjectStore store)
    {
        (string, string, HashSet<string>, string, UserData) result;
        ClusterApi api;
        using (var ns = new TestNamespace(cluster, "gone"))
        {
            api = ns.Api;
            using Shell shell = ns.OperatorShell();
            shell.Bootstrap("consul", $"-Secure -Replicas 1 -Datacenter east {ShortTimers}");
            var everything = new UserData(ns);
            api.PutKey("consul-0", "app/a", "one");
            api.PutKey("consul-0", "other/b", "two");
            api.PutConsul(
                "consul-0",
                "acl/policy",
                """{"Name":"shop","Rules":"key_prefix \"app/\" { policy = \"read\" }"}"""
            );
            string token = api.PutConsul(
                "consul-0",
                "acl/token",
                """{"Description":"shop","Policies":[{"Name":"shop"}]}"""
            );
            result = (
                JsonDocument.Parse(token).RootElement.At("SecretID").GetString()!,
                Data(ns),
                Tokens(ns),
                api.ConsulToken("consul")!,
                everything
            );

            store.CreateSecret(ns, "backups");
            store.CreateSecret(ns, "wrong", otherKey: ObjectStore.NewSecret());
            AssertRefused(shell, "safe:consul -DestinationSecret wrong", "StatusCode: 403");
            AssertRefused(shell, "s3:missing/consul -DestinationSecret backups", "Cannot write to s3:missing/consul");
            Assert.DoesNotContain("consul-backup", api.Names("cronjobs", "persistentvolumeclaims"));

            string enable = $"{Enable} -Destination safe:consul -DestinationSecret backups -RunNow";
            Assert.Contains(
                "all keys and ACL tokens. It is encrypted",
                shell.Show($"{enable} -WhatIf"),
                StringComparison.Ordinal
            );
            Assert.Empty(shell.Ok(enable.Replace(" -RunNow", string.Empty, StringComparison.Ordinal)).Warnings);
            shell.Ok(
                "Update-ConsulPetSet consul @kube -ServerConfig @{ log_level = 'warn' }; "
                    + "Resize-ConsulPetSet consul 5 @kube"
            );
            new Kubectl(ns).Run("create job nightly --from=cronjob/consul-backup");
            Wait.Until(
                () =>
                    api.Get($"/apis/batch/v1/namespaces/{ns.Name}/jobs/nightly")
                        .At("status")
                        .TryGetProperty("succeeded", out _),
                "the backup does not succeed"
            );
            Assert.Equal(
                "Passed",
                shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Backups").Text("Result")
            );
            Assert.DoesNotContain("consul", store.Rclone("lsf", "--recursive", "s3:backups"), StringComparison.Ordinal);

            string path = Path.Combine(ns.Folder, "diagnostic");
            shell.Ok($"Export-ConsulPetSet consul @kube; Save-ConsulDiagnostic consul '{path}.zip' @kube");
            ZipFile.ExtractToDirectory($"{path}.zip", path);
        }

        Wait.Until(
            () => api.Names("pods", "persistentvolumeclaims", "secrets").Length == 0,
            "the namespace is not deleted"
        );
        return result;
    }

    private static void AssertRefused(Shell shell, string destination, string reason)
    {
        ShellResult result = shell.Run($"{Enable} -AllowUnencrypted -Destination {destination}");
        Assert.Equal("DestinationNotUsable", result.ErrorId);
        Assert.Contains(reason, result.Errors[0].Exception.Message, StringComparison.Ordinal);
    }

    private static string Data(TestNamespace ns) => ns.Api.GetConsul("consul-0", "kv/?recurse").GetRawText();

    private static HashSet<string> Tokens(TestNamespace ns) =>
        [
            .. ns
                .Api.GetConsul("consul-0", "acl/tokens")
                .EnumerateArray()
                .Select(static token => token.At("AccessorID").GetString()!),
        ];

    [GeneratedRegex("Remove-ConsulToken .*", RegexOptions.CultureInvariant)]
    private static partial Regex DeleteCommand();
}
