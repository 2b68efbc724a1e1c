using System.Management.Automation;
using System.Net;
using System.Security;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>Tokens for applications and people, from their creation to their removal.</summary>
public sealed class TokenScenario
{
    private const string OneServer = $"-Replicas 1 -Secure {ShortTimers}";
    private const string TokenEntry = "CONSUL_HTTP_TOKEN";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Pod_with_the_printed_lines_reads_only_its_keys_also_after_a_rotation_of_the_CA(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "tokens");
        using var shop = new TestNamespace(cluster, "shop");
        using Shell shell = ns.NewShell(ns.Cluster.AdminKubeConfig);
        using Shell operatorShell = ns.OperatorShell();
        shell.Set("PSDefaultParameterValues", new DefaultParameterDictionary { ["*-Consul*:Namespace"] = ns.Name });
        shell.Bootstrap("consul", OneServer);
        shell.Ok("Set-ConsulKey shop/color blue @kube; Set-ConsulKey shopping/card 4111 @kube");
        string command = RunbookScenario.Block("connect-applications.md", "access").Trim();
        string printed = shell.Show(
            $"{command.Replace("Namespace shop", $"Namespace {shop.Name}", StringComparison.Ordinal)} @kube"
        );

        StartApplication(shop, "first", printed);
        AssertReadsOnlyItsKeys(shop, "first");

        // The operator has no rights in the namespace of the application.
        ShellResult unreachable = operatorShell.Run("Update-ConsulCA consul @kube");
        Assert.Equal("CAHasClients", unreachable.ErrorId);
        Assert.Contains($"{shop.Name}/consul-shop", $"{unreachable.Errors[0]}", StringComparison.Ordinal);
        Assert.Equal("CAHasClients", shell.Run("Update-ConsulCA consul @kube").ErrorId);
        Assert.Matches("(?s)restart the Pods.*/consul-shop", shell.Show("Update-ConsulCA consul @kube -TrustOnly"));
        ShellResult early = shell.Run("Update-ConsulCA consul @kube");
        Assert.Equal("AgentsNotPrepared", early.ErrorId);
        Assert.Contains($"{shop.Name}/first", $"{early.Errors[0]}", StringComparison.Ordinal);
        Assert.Equal("AgentsNotPrepared", operatorShell.Run("Update-ConsulCA consul @kube").ErrorId);
        AssertReadsOnlyItsKeys(shop, "first");

        shop.Api.Delete("pods", "first");
        StartApplication(shop, "second", printed);
        shell.Ok("Update-ConsulCA consul @kube");

        AssertReadsOnlyItsKeys(shop, "second");
        Assert.Equal(ns.Api.Secret("consul-ca", "ca.crt").Trim(), shop.Api.Secret("consul-shop", "ca.crt").Trim());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Rotation_of_the_CA_continues_after_the_restart_that_it_names(ClusterKind cluster)
    {
        const string Rotate = "Update-ConsulCA consul @kube";
        using var ns = new TestNamespace(cluster, "ca-users");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        shell.Ok($"New-ConsulToken shop @kube -ReadKey shop/ -SecretNamespace {ns.Name}");
        StartWorkload(ns, "Deployment", "shop", "ca.crt");
        StartWorkload(ns, "Deployment", "token-only", TokenEntry);
        shell.Ok($"{Rotate} -TrustOnly");

        ShellResult early = shell.Run($"{Rotate} -WhatIf");

        Assert.Equal("AgentsNotPrepared", early.ErrorId);
        Assert.DoesNotContain("token-only", $"{early.Errors[0]}", StringComparison.Ordinal);
        string restart = $"rollout restart deployment shop --namespace {ns.Name}";
        Assert.Contains(restart, early.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        new Kubectl(ns).Run(restart);
        new Kubectl(ns).Run("rollout status deployment shop --timeout 2m");
        shell.Ok(Rotate);
    }

    // The consul command reads the file each time that it runs.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Force_rotates_the_CA_for_a_program_that_rereads_its_file(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "ca-reread");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        shell.Ok("Set-ConsulKey shop/color blue @kube");
        string printed = shell.Show($"New-ConsulToken shop @kube -ReadKey shop/ -SecretNamespace {ns.Name}");
        StartApplication(ns, "app", printed);

        shell.Ok("Update-ConsulCA consul @kube -TrustOnly; Update-ConsulCA consul @kube -Force");

        AssertReadsOnlyItsKeys(ns, "app");
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Rule_that_Consul_ignores_is_refused_and_never_shown_as_a_permission(ClusterKind cluster)
    {
        const string Valid = """service "web" { policy = "read" }""";
        string[] ignoredRules =
        [
            """keyprefix "shop/" { policy = "write" }""",
            """service "db" { policy = "read" intention = "write" }""",
            """{ "keys": { "shop/a": { "policy": "write" } } }""",
            """namespace "team" { key_prefix "" { policy = "write" } }""",
        ];
        using var ns = new TestNamespace(cluster, "ignored");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        ns.CreateAclToken("typo", $"{Valid} {ignoredRules[0]}");
        ns.Api.PutConsul("consul-0", "acl/policy", """{"Name":"far","Rules":"acl=\"write\"","Datacenters":["dc2"]}""");
        ns.Api.PutConsul("consul-0", "acl/token", """{"Policies":[{"Name":"far"}]}""");
        const string Identity = """{"ServiceIdentities":[{"ServiceName":"writer","Datacenters":["dc2"]}]}""";
        ns.Api.PutConsul("consul-0", "acl/token", Identity);

        string[] allowed = [.. shell.Ok("(Get-ConsulToken @kube).Allows").Output.Select(static rule => $"{rule}")];

        Assert.Multiple(
            () => Assert.Contains("service \"web\":read", allowed),
            () => Assert.DoesNotMatch("write", string.Join('\n', allowed)),
            () =>
                Assert.All(ignoredRules, rules =>
                    Assert.Equal("InvalidArgument", shell.Run($"New-ConsulToken app @kube -Rules '{rules}'").ErrorId)
                )
        );
        const string Json = """{ "key_prefix": { "shop/": { "policy": "read" } } }""";
        PSObject token = shell.One($"New-ConsulToken app @kube -Rules '{Json}'");
        Assert.Equal("key_prefix \"shop/\":read", token.Text("Allows"));
        Assert.Equal(404, Status(ns, "kv/shop/a", GetSecret(token)));
    }

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Repeated_command_changes_only_the_difference_and_never_revives_a_token(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "repeat");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        shell.Ok("Set-ConsulKey shop/a 1 @kube; Set-ConsulKey other 2 @kube");
        string command = $"New-ConsulToken shop @kube -SecretNamespace {ns.Name} -Verbose";
        string accessor = shell.One($"{command} -ReadKey shop/").Text("AccessorId");
        string first = ns.Api.Secret("consul-shop", TokenEntry);

        Assert.DoesNotContain("written:", shell.Show($"{command} -ReadKey shop/"), StringComparison.Ordinal);
        Assert.Matches("- key_prefix \"shop/\".*\n\\+ key \"other\"", shell.Show($"{command} -ReadKey other"));
        Assert.Equal((403, 200), (Status(ns, "kv/shop/a", first), Status(ns, "kv/other", first)));

        shell.Ok($"Invoke-ConsulApi acl/token/{accessor} consul @kube -Method Delete");
        shell.Ok($"{command} -ReadKey other");
        string second = ns.Api.Secret("consul-shop", TokenEntry);
        Assert.Equal((403, 200), (Status(ns, "kv/other", first), Status(ns, "kv/other", second)));

        Assert.NotEmpty(shell.One($"{command} -ReadKey other -ExpiresIn 1h").Text("Expires"));
        string third = ns.Api.Secret("consul-shop", TokenEntry);
        Assert.Equal((403, 200), (Status(ns, "kv/other", second), Status(ns, "kv/other", third)));

        Assert.Equal("InvalidArgument", shell.Run($"{command} -ReadKey other").ErrorId);
        Assert.Equal("TokenInUse", shell.Run("New-ConsulToken shop @kube -For Dns").ErrorId);

        shell.Ok("Remove-ConsulToken shop @kube");
        Assert.Equal(403, Status(ns, "kv/other", third));
        Assert.DoesNotContain("consul-shop", ns.Api.Names("secrets"));
        Assert.DoesNotContain(
            "consulpets-",
            ns.Api.GetConsul("consul-0", "acl/policies").GetRawText(),
            StringComparison.Ordinal
        );
        Assert.Equal("TokenNotFound", shell.Run("Remove-ConsulToken shop @kube").ErrorId);
    }

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Commands_leave_alone_what_others_have_created_or_the_servers_need(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "others");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        ns.Api.PutConsul("consul-0", "acl/policy", """{"Name":"consulpets-taken","Rules":"operator = \"read\""}""");
        string created = ns.Api.PutConsul(
            "consul-0",
            "acl/token",
            """{"Description":"By hand","Policies":[{"Name":"consulpets-taken"}]}"""
        );
        string secret = JsonDocument.Parse(created).RootElement.At("SecretID").GetString()!;

        Assert.Equal("TokenNotManaged", shell.Run("New-ConsulToken taken @kube -ReadKey a").ErrorId);
        Assert.Equal(
            "SecretNotManaged",
            shell.Run($"New-ConsulToken token @kube -ReadKey a -SecretNamespace {ns.Name}").ErrorId
        );
        Assert.Equal("InvalidArgument", shell.Run("New-ConsulToken broken @kube -Rules 'key {'").ErrorId);
        Assert.Equal(
            "TokenInUse",
            shell.Run("Get-ConsulToken @kube | Where-Object Secret | Remove-ConsulToken").ErrorId
        );
        Assert.Equal("TokenInUse", shell.Run("Remove-ConsulToken 'Anonymous Token' @kube").ErrorId);
        Assert.Equal("operator = \"read\"", shell.One("Get-ConsulToken 'By hand' @kube").Text("Allows"));
        Assert.Equal(3, shell.Ok("Get-ConsulToken @kube").Output.Count);
        Assert.DoesNotContain(secret, shell.Show("Invoke-ConsulApi acl/tokens consul @kube"), StringComparison.Ordinal);

        shell.Ok("New-ConsulToken twin @kube -Lock");
        ns.Api.PutConsul("consul-0", "acl/token", """{"Description":"twin"}""");
        Assert.Equal("InvalidArgument", shell.Run("Remove-ConsulToken twin @kube").ErrorId);

        shell.Ok("Remove-ConsulToken 'By hand' @kube");
        shell.Set("deleted", secret);
        PSObject set = shell.One("Get-ConsulPetSet consul @kube -Token $deleted");
        Assert.Equal("NoAccess", set.Text("Status"));
        Assert.Contains("was deleted", set.Text("Message"), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Odd_name_allows_only_the_key_with_that_name(ClusterKind cluster)
    {
        const string Name = "é ${a\" { policy = \"write\" } key_prefix \"\\";
        using var ns = new TestNamespace(cluster, "odd");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        shell.Set("name", Name);
        shell.Ok("Set-ConsulKey $name 1 @kube; Set-ConsulKey other 2 @kube");

        string secret = GetSecret(shell.One("New-ConsulToken odd @kube -ReadKey $name"));

        Assert.Equal(200, Status(ns, $"kv/{Uri.EscapeDataString(Name)}", secret));
        Assert.Equal(403, Status(ns, "kv/other", secret));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Help_shows_the_policy_of_each_purpose(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "purposes");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        string help = File.ReadAllText(Repository.PathOf("docs", "cmdlets", "New-ConsulToken.md"));

        Assert.All(["reader", "agents", "dns", "metrics"], purpose =>
        {
            shell.Ok($"New-ConsulToken {purpose} @kube -For {purpose} -Confirm:$false");
            JsonElement rules = ns.Api.GetConsul("consul-0", $"acl/policy/name/consulpets-{purpose}").At("Rules");
            Assert.Contains($"```hcl\n{rules}\n```", help, StringComparison.Ordinal);
        });
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Killed_commands_continue(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "killedtoken");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        string command = $"New-ConsulToken shop -ReadKey shop/ -SecretNamespace {ns.Name}";

        Assert.Equal("Policy", KilledProcess.RunToEnd(ns, command, "none")[0]);
        Assert.Single(shell.Ok("Get-ConsulToken shop @kube").Output);
        Assert.Equal(404, Status(ns, "kv/shop/a", ns.Api.Secret("consul-shop", TokenEntry)));

        // The process can write more before the signal arrives, and then the second run finds nothing.
        Assert.StartsWith("Revoke", KilledProcess.Run(ns, "Remove-ConsulToken shop", []), StringComparison.Ordinal);
        Assert.True(shell.Run("Remove-ConsulToken shop @kube").ErrorId is null or "TokenNotFound");
        Assert.DoesNotContain("consul-shop", ns.Api.Names("secrets"));
        Assert.DoesNotContain("shop", $"{ns.Api.GetConsul("consul-0", "acl/policies")}", StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void UI_puts_a_token_that_only_reads_and_expires_on_the_clipboard(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "login");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);

        UserScript.Run(
            ns,
            """
            Set-Content wl-copy "#!/bin/sh`ncat > $PWD/clipboard"
            chmod +x wl-copy
            $env:PATH = "${PWD}:$env:PATH"
            $null = Show-ConsulUI consul
            """
        );

        string secret = File.ReadAllText(Path.Combine(ns.Folder, "clipboard"));
        Assert.Equal((404, 403), (Status(ns, "kv/a", secret), Status(ns, "acl/tokens", secret)));
        Assert.NotEmpty(shell.One("Get-ConsulToken show-consul-ui @kube").Text("Expires"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.17")]
    public void DNS_answers_after_a_restart_and_on_a_new_volume_and_the_catalog_stays_closed(ClusterKind cluster)
    {
        const string Command = "New-ConsulToken dns @kube -For Dns";
        using var ns = new TestNamespace(cluster, "dnstoken");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");

        shell.One(Command);
        shell.Ok("Reset-ConsulPet consul-1 @kube; Restart-ConsulPetSet consul @kube");

        Assert.Contains("already answer", shell.Show(Command), StringComparison.Ordinal);
        Assert.All(["consul-0", "consul-1", "consul-2"], pod =>
            Assert.Contains("consul.service.consul", LookUp(ns, pod), StringComparison.Ordinal)
        );
        Assert.Equal("[]", ns.Api.Run("consul-0", "curl", "-sk", "https://localhost:8501/v1/catalog/nodes").Trim());
        Assert.True(shell.PassesQuietly());

        shell.Ok("Remove-ConsulToken dns @kube");
        Assert.DoesNotContain("dns", ns.Api.Secret("consul-server-secrets", "secrets.json"), StringComparison.Ordinal);
        Assert.Contains("create the token", shell.Show($"{Command} -WhatIf"), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true, NeedsConsul = "1.17")]
    public void Server_that_was_down_and_keeps_a_revoked_token_for_DNS_is_named(ClusterKind cluster)
    {
        const string Command = "New-ConsulToken dns @kube -For Dns";
        const string Check = "Test-ConsulPetSet consul @kube | Where-Object Name -eq AgentTokens";
        using var ns = new TestNamespace(cluster, "dnsdown");
        using Shell shell = ns.OperatorShell();
        var kubectl = new Kubectl(ns);
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        shell.One(Command);
        shell.MakeFollower("consul-2");
        kubectl.Run("create quota two --hard=pods=2");
        Wait.Until(() => kubectl.Run("get quota two -o jsonpath={.status.hard.pods}").Contains('2'), "no quota");
        kubectl.Run("delete pod consul-2");

        Assert.Contains("already answer", shell.Show(Command), StringComparison.Ordinal);
        shell.Ok("Remove-ConsulToken dns @kube");
        Assert.Equal("PetSetNotStable", shell.Run(Command).ErrorId);
        Assert.Contains("consul-2", $"{Assert.Single(shell.Run(Command).Errors)}", StringComparison.Ordinal);

        kubectl.Run("delete quota two");
        kubectl.Run("annotate statefulset consul retry=now");
        shell.WaitUntilStable();
        PSObject check = shell.One(Check);
        Assert.Equal("Failed", check.Text("Result"));
        Assert.Contains("fail on consul-2.", check.Text("Detail"), StringComparison.Ordinal);
        shell.Ok(check.Text("Fix"));
        Assert.Contains("consul.service.consul", LookUp(ns, "consul-2"), StringComparison.Ordinal);
        Assert.Contains("already answer", shell.Show(Command), StringComparison.Ordinal);
        Assert.NotEqual("Failed", shell.One(Check).Text("Result"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.17")]
    public void Restore_that_removes_the_token_for_DNS_is_reported_with_its_cure(ClusterKind cluster)
    {
        const string Check = "Test-ConsulPetSet consul @kube | Where-Object Name -eq AgentTokens";
        using var ns = new TestNamespace(cluster, "dnsrestore");
        using Shell shell = ns.OperatorShell();
        using var folder = new SavedData();
        shell.Bootstrap("consul", OneServer);
        shell.Ok($"$global:file = Save-ConsulSnapshot consul '{folder.Path}' @kube");
        shell.Ok("New-ConsulToken dns @kube -For Dns");

        string result = shell.Show($"$file | Restore-ConsulSnapshot -SkipTest -PreviousPath '{folder.Path}'");

        Assert.Contains("DNS queries fail", result, StringComparison.Ordinal);
        shell.Ok(shell.One(Check).Text("Fix"));
        Assert.Contains("consul.service.consul", LookUp(ns, "consul-0"), StringComparison.Ordinal);
        Assert.NotEqual("Failed", shell.One(Check).Text("Result"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Rotation_of_the_CA_says_to_delete_Pods_that_no_rollout_replaces(ClusterKind cluster)
    {
        const string Rotate = "Update-ConsulCA consul @kube";
        using var ns = new TestNamespace(cluster, "ca-ondelete");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        shell.Ok($"New-ConsulToken shop @kube -ReadKey shop/ -SecretNamespace {ns.Name}");
        StartWorkload(ns, "StatefulSet", "rolling", "ca.crt");
        StartWorkload(ns, "StatefulSet", "vault", "ca.crt");
        var kubectl = new Kubectl(ns);
        const string Patch = """{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}""";
        kubectl.Run($"patch statefulset vault --type=merge -p {Patch}");
        shell.Ok($"{Rotate} -TrustOnly");

        string advice = shell.Run($"{Rotate} -WhatIf").Errors[0].ErrorDetails.RecommendedAction;

        Assert.Matches($"one at a time.*{ns.Name}/vault-0", advice);
        Assert.Contains("rollout status statefulset rolling --namespace", advice, StringComparison.Ordinal);
        kubectl.Run("delete pod vault-0");
        kubectl.Run("rollout restart statefulset rolling");
        kubectl.Run("rollout status statefulset rolling --timeout 2m");
        shell.Ok($"{Rotate} -WhatIf");
    }

    private static void StartWorkload(TestNamespace ns, string kind, string name, string entry)
    {
        string manifest = $$"""
            apiVersion: apps/v1
            kind: {{kind}}
            metadata: { name: {{name}} }
            spec:
              selector: { matchLabels: { app: {{name}} } }
              template:
                metadata: { labels: { app: {{name}} } }
                spec:
                  terminationGracePeriodSeconds: 0
                  volumes: [{ name: files, secret: { secretName: consul-shop, items: [{ key: {{entry}}, path: a }] } }]
                  containers:
                    - name: app
                      image: {{ns.Cluster.ConsulImage}}
                      command: [sleep, '600']
                      volumeMounts: [{ name: files, mountPath: /files }]
            """;
        new Kubectl(ns).Run("create -f -", manifest);
        new Kubectl(ns).Run($"rollout status {kind} {name} --timeout 2m");
    }

    private static string GetSecret(PSObject token) =>
        new NetworkCredential(null, (SecureString)token.Properties["Token"].Value).Password;

    private static int Status(TestNamespace ns, string path, string token) =>
        ns.Api.ConsulStatus("consul-0", path, token);

    private static string LookUp(TestNamespace ns, string pod) =>
        ns.Api.Run(pod, "sh", "-c", "nslookup -type=a consul.service.consul 127.0.0.1:8600 | grep ^Name");

    private static void StartApplication(TestNamespace shop, string name, string printed)
    {
        string lines = printed[printed.IndexOf("containers:", StringComparison.Ordinal)..]
            .Split("\n\n")[0]
            .Replace(
                "- name: app",
                $"- name: consul\n    image: {shop.Cluster.ConsulImage}\n    command: [sleep, '600']",
                StringComparison.Ordinal
            )
            .Replace("\n", "\n  ", StringComparison.Ordinal);
        string head = $"apiVersion: v1\nkind: Pod\nmetadata: {{ name: {name} }}\nspec:";
        new Kubectl(shop).Run("create -f -", $"{head}\n  terminationGracePeriodSeconds: 0\n  {lines}");
        Wait.Until(() => ClientAgentScenario.IsReady(shop.Api.Get("pods", name)), "the application does not start");
    }

    private static void AssertReadsOnlyItsKeys(TestNamespace shop, string pod)
    {
        const string Script = "consul kv get shop/color 2>&1; consul kv get shopping/card 2>&1; true";
        string output = string.Empty;

        // The Service gets its endpoints a moment after the server is ready.
        Wait.Until(
            () => (output = shop.Api.Run(pod, "sh", "-c", Script)).StartsWith("blue", StringComparison.Ordinal),
            () => output
        );
        Assert.Contains("403", output, StringComparison.Ordinal);
    }
}
