using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Compare-ConsulKey, Import-ConsulKey, and Export-ConsulKey.</summary>
public sealed class KeyFileScenario
{
    private const string Import = "Import-ConsulKey $file -Prefix shop @kube";
    private const string Compare = "Compare-ConsulKey $file -Prefix shop @kube";

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Small_import_is_one_transaction_and_prunes_only_its_own_keys(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "import-keys");
        using Shell shell = Start(ns, "changed: hunter2\nequal: x\nnew: hunter2");
        shell.Ok("-split 'shop shopping/a shop/.lock shop/changed shop/equal shop/old' | Set-ConsulKey -Value x @kube");
        Lock(ns, "shop/leader");
        shell.Set("ConfirmPreference", "High");
        shell.Host.Answer = 0;

        Assert.Equal(["Changed: shop/changed", "Added: shop/new", "Removed: shop/old"], Show(shell.Ok(Compare)));
        Assert.DoesNotMatch("hunter2", shell.Show(Compare) + shell.Show($"{Import} -Prune -WhatIf -Verbose"));
        shell.Ok($"{Import} -Prune");

        Assert.Matches(@"delete \(1 key\): 'shop/old'", Assert.Single(shell.Host.Questions));
        Assert.Equal(
            ["shop", "shop/.lock", "shop/changed", "shop/equal", "shop/leader", "shop/new", "shopping/a"],
            ns.Api.Keys("consul-0", "shop")
        );
        Assert.Single(shell.Ok("(Get-ConsulKey shop/changed, shop/new @kube).ModifyIndex").Output.Distinct());
        Assert.Empty(shell.Ok(Compare).Output);

        string before = ReadAll(ns);
        Assert.Matches("Wrote 0 keys.*Already equal: 3 keys", shell.Show($"{Import} -Prune"));
        Assert.Equal(before, ReadAll(ns));

        shell.Ok("Set-ConsulKey shop/new other @kube; " + Import);
        Assert.Single(shell.Host.Questions);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Comparison_fails_for_a_name_that_the_import_refuses(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "refused-keys");
        using Shell shell = Start(ns, "proxy: { /api: x }");

        AssertBothRefuse(shell, "KeyNotChanged");
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Keys_below_an_empty_folder_are_not_pruned(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "submodule");
        using Shell shell = Start(ns, "a: 1");
        DirectoryInfo folder = Directory.CreateDirectory(Path.Combine(ns.Folder, "shop", "shared")).Parent!;
        File.WriteAllText(Path.Combine(folder.FullName, "a"), "1");
        shell.Set("file", folder.FullName);
        shell.Ok("Set-ConsulKey shop/shared/x 1 @kube");

        AssertBothRefuse(shell, "InvalidArgument");
        Assert.Empty(shell.Run(Compare).Output);
        Assert.Equal(["shop/shared/x"], ns.Api.Keys("consul-0", "shop"));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Comparison_fails_for_a_source_without_keys(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "no-keys");
        using Shell shell = Start(ns, "tags: []");
        ns.Api.PutKey("consul-0", "shop/a");

        AssertBothRefuse(shell, "InvalidArgument");
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Comparison_fails_for_a_change_of_a_locked_key(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "locked-key");
        using Shell shell = Start(ns, "leader: other");
        Lock(ns, "shop/leader");

        AssertBothRefuse(shell, "KeyNotChanged");
    }

    // Which names Consul rejects depends on its version.
    [Scenario(ClusterKind.Sandbox)]
    public void Comparison_and_import_agree_about_each_odd_name_of_an_export(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "odd-names");
        using Shell shell = Start(ns, string.Empty);
        string file = Path.Combine(ns.Folder, "odd.json");
        shell.Set("file", file);
        (string Key, int Size)[] keys =
        [
            ("shop/../a", 1),
            ("shop/a ", 1),
            ("shop/a//b", 1),
            ("shop/a//b", 500_000),
            ("shop/%2e%2e/a", 1),
        ];

        Assert.All(keys, key =>
        {
            string value = Convert.ToBase64String(new byte[key.Size]);
            File.WriteAllText(file, $$"""[{ "key": "{{key.Key}}", "flags": 0, "value": "{{value}}" }]""");
            string? comparisonError = shell.Run(Compare).ErrorId;
            Assert.Equal(shell.Run(Import).ErrorId, comparisonError);
        });
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Comparison_refuses_an_unclear_target_as_the_import_does(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "two-targets");
        using Shell shell = Start(ns, "a: 1");
        string address = shell.Servers()["consul-0"].Text("PodIP");

        string output = UserScript.Run(
            ns,
            $$"""
            $env:CONSUL_HTTP_ADDR = '{{address}}:8500'
            try { Compare-ConsulKey shop.yaml -ErrorAction Stop } catch { $_.FullyQualifiedErrorId }
            """
        );

        Assert.Contains("PetSetAmbiguous", output, StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Name_with_a_replacement_character_is_a_key_like_any_other(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "replacement");
        using Shell shell = Start(ns, "caf\uFFFD: 1");
        shell.Set("export", Path.Combine(ns.Folder, "shop.json"));

        shell.Ok(Import);
        shell.Ok("Export-ConsulKey shop/ $export @kube");

        Assert.Empty(shell.Ok("Compare-ConsulKey $export -Prefix shop @kube").Output);
        Assert.Equal("1", shell.One("Get-ConsulKey shop/caf`u{fffd} @kube").Text("Value"));
        File.WriteAllText(Path.Combine(ns.Folder, "shop.yaml"), "a: 1");
        shell.Ok($"{Import} -Prune");
        Assert.Equal(["shop/a"], ns.Api.Keys("consul-0", "shop"));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Plain_name_exports_that_key_and_the_keys_below_it(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "export-prefix");
        using Shell shell = Start(ns, string.Empty);
        shell.Ok("-split 'shop/db shop/db/host shop/db-password shopping/a' | Set-ConsulKey -Value x @kube");

        Assert.Equal(["shop/db", "shop/db/host"], Export(ns, shell, "shop/db"));
        Assert.Equal(["shop/db", "shop/db-password", "shop/db/host"], Export(ns, shell, "shop"));
        Assert.Equal(["shop/db/host"], Export(ns, shell, "shop/db/"));
        Assert.Equal("KeyNotFound", shell.Run("Export-ConsulKey sho $file -Force @kube").ErrorId);
    }

    [Scenario(ClusterKind.Sandbox, NeedsConsul = "1.11")]
    public void Token_for_one_key_exports_that_key(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "export-one");
        using Shell shell = Start(ns, string.Empty, "-Acl");
        shell.Ok("-split 'shop/db shop/db-password shop/web shop/web/a shop/web/b' | Set-ConsulKey -Value x @kube");
        shell.Set("one", ns.CreateAclToken("one", """key "shop/db" { policy = "read" }"""));
        const string Rules = """key "shop/web" { policy = "read" } key "shop/web/a" { policy = "read" }""";
        shell.Set("part", ns.CreateAclToken("part", Rules));

        Assert.Equal(["shop/db"], Export(ns, shell, "shop/db -Token $one"));
        ShellResult incomplete = shell.Run("Export-ConsulKey shop/web $file -Force -Token $part @kube");
        Assert.Equal("ConsulResultsFiltered", incomplete.ErrorId);
        ShellResult denied = shell.Run("Export-ConsulKey shop $file -Force -Token $one @kube");
        Assert.Contains("'shop/'", denied.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Export_of_a_key_fails_if_the_token_cannot_see_the_keys_below_it(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "export-below");
        using Shell shell = Start(ns, string.Empty, "-Acl");
        shell.Ok("'shop/db', 'shop/db/host' | Set-ConsulKey -Value x @kube");
        shell.Set("token", ns.CreateAclToken("one", """key "shop/db" { policy = "read" }"""));

        ShellResult result = shell.Run("Export-ConsulKey shop/db $file -Force -Token $token @kube");

        Assert.Equal("ConsulResultsFiltered", result.ErrorId);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Name_that_an_export_can_have_changed_is_created_only_with_Force(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "renamed-key");
        using Shell shell = Start(ns, string.Empty);
        string file = Path.Combine(ns.Folder, "export.json");
        File.WriteAllText(file, """[{ "key": "shop/caf\ufffd", "flags": 0, "value": "eA==" }]""");
        shell.Set("file", file);

        AssertBothRefuse(shell, "KeyNotChanged");
        Assert.Contains("U+FFFD", $"{shell.Run(Import).Errors[0]}", StringComparison.Ordinal);

        shell.Ok($"{Import} -Force");
        File.WriteAllText(file, """[{ "key": "shop/caf\ufffd", "flags": 0, "value": "eQ==" }]""");
        Assert.Contains("Wrote 1 key", shell.Show(Import), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Token_that_cannot_list_keys_imports_them_but_does_not_prune(ClusterKind cluster)
    {
        const string Settings = "@{ acl = @{ enable_key_list_policy = $true } }";
        const string Rules = """
            key "shop/a" { policy = "write" }
            key "shop/b" { policy = "write" }
            """;
        using var ns = new TestNamespace(cluster, "unlisted-keys");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Acl -ServerConfig {Settings}");
        shell.Set("file", Path.Combine(ns.Folder, "shop.yaml"));
        File.WriteAllText(Path.Combine(ns.Folder, "shop.yaml"), "a: 1\nb: 2");
        shell.Ok("'shop/a', 'shop/old' | Set-ConsulKey -Value x @kube");
        shell.Set("token", ns.CreateAclToken("shop", Rules));

        Assert.Equal("ConsulPermissionDenied", shell.Run($"{Import} -Token $token -Prune").ErrorId);
        Assert.Equal("ConsulPermissionDenied", shell.Run($"{Compare} -Token $token").ErrorId);
        string export = $"Export-ConsulKey shop/a '{ns.Folder}/one.json' -Token $token @kube";
        Assert.Equal("ConsulPermissionDenied", shell.Run(export).ErrorId);
        Assert.Matches("(?s)cannot list the keys.*Wrote 2 keys", shell.Show($"{Import} -Token $token -Verbose"));
        Assert.Matches("Wrote 0 keys.*Already equal: 2 keys", shell.Show($"{Import} -Token $token"));
        Assert.Equal(["1", "2", "x"], Show(shell.Ok("(Get-ConsulKey shop/* @kube).Value")));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Name_that_is_not_UTF8_stops_an_export(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "latin-keys");
        using Shell shell = Start(ns, "a: 1");
        string address = shell.Servers()["consul-0"].Text("PodIP");
        ns.Api.Run("consul-0", "curl", "-sS", "-X", "PUT", "-d", "x", $"{address}:8500/v1/kv/shop/caf%E9");

        Assert.Equal("ConsulRequestFailed", shell.Run("Export-ConsulKey shop/ $file -Force @kube").ErrorId);

        // Consul lists this valid name with the same text.
        ns.Api.Run("consul-0", "curl", "-sS", "-X", "PUT", "-d", "x", $"{address}:8500/v1/kv/shop/caf%EF%BF%BD");
        Assert.Equal("ConsulRequestFailed", shell.Run("Export-ConsulKey shop/ $file -Force @kube").ErrorId);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Import_that_cannot_change_one_key_changes_none(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "blocked-keys");
        using Shell shell = Start(ns, "a: 1\nb: 1");
        shell.Ok("'shop/b', 'shop/old' | Set-ConsulKey -Value x @kube");
        shell.Host.Answer = 0;

        foreach (string key in (string[])["shop/b", "shop/old"])
        {
            shell.Host.OnQuestion = () => ns.Api.PutKey("consul-0", key, "later");
            AssertRefused($"{Import} -Prune -Confirm", $"(?s)'{key}'.*has changed.*Wrote 0 keys");
        }

        Lock(ns, "shop/b");
        AssertRefused($"{Import} -Prune", "'shop/b'.*lock");
        AssertRefused($"{Import} -Prune -WhatIf", "'shop/b'.*lock");

        File.WriteAllText(Path.Combine(ns.Folder, "shop.yaml"), $"a: 1\nz: {new string('x', 600_000)}");
        AssertRefused($"{Import} -Prune", "'shop/z'.*larger");

        void AssertRefused(string command, string message)
        {
            ShellResult result = shell.Run(command);
            Assert.Equal("KeyNotChanged", result.ErrorId);
            Assert.Matches(message, $"{Assert.Single(result.Errors)}");
            Assert.Equal(["shop/b", "shop/old"], ns.Api.Keys("consul-0", "shop/"));
        }
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Large_import_deletes_nothing_before_its_last_write(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "large-import");
        using Shell shell = Start(ns, string.Concat(Enumerable.Range(100, 130).Select(static key => $"k{key}: 1\n")));
        ns.Api.PutKey("consul-0", "shop/a");
        shell.Host.Answer = 0;
        shell.Host.OnQuestion = () => ns.Api.PutKey("consul-0", "shop/k229", "later");

        ShellResult result = shell.Run($"{Import} -Prune -Confirm");

        Assert.Matches(@"(?s)Wrote 128 keys.*not deleted \(1 key\)", $"{Assert.Single(result.Errors)}");
        Assert.Contains("shop/a", ns.Api.Keys("consul-0", "shop/"));
        Assert.Matches("Wrote 2 keys.*Deleted 1 key", shell.Show($"{Import} -Prune"));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Keys_that_ACLs_can_hide_stop_a_comparison_an_export_and_a_prune(ClusterKind cluster)
    {
        const string Rules = """
            key_prefix "shop/" { policy = "write" }
            key_prefix "shop/hidden/" { policy = "deny" }
            """;
        using var ns = new TestNamespace(cluster, "hidden-keys");
        using Shell shell = Start(ns, "a: 1", "-Acl");
        shell.Ok("'shop/hidden/a', 'shop/old' | Set-ConsulKey -Value x @kube");
        string export = Path.Combine(ns.Folder, "export.json");
        string[] commands =
        [
            Compare,
            $"{Import} -Prune",
            $"Export-ConsulKey shop/* -Path '{export}' @kube",
            "Get-ConsulKey shop/* @kube",
        ];

        foreach (string token in (string[])[ns.CreateAclToken("shop", Rules), "anonymous"])
        {
            shell.Set("token", new System.Net.NetworkCredential(string.Empty, token).SecurePassword);
            Assert.All(commands, command =>
                Assert.Equal("ConsulResultsFiltered", shell.Run($"{command} -Token $token").ErrorId)
            );
        }

        Assert.Empty(Directory.GetFiles(ns.Folder, "export*"));
        Assert.Equal(["shop/hidden/a", "shop/old"], ns.Api.Keys("consul-0", "shop/"));
    }

    [Scenario(ClusterKind.Sandbox, NeedsConsulCommand = true)]
    public void Exports_move_exactly_between_the_module_and_the_consul_command(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "export-keys");
        using Shell shell = Start(ns, string.Empty);
        OddKeys.Put(ns, "consul-0");
        ns.Api.PutKey("consul-0", "k/large", new string('x', 512 * 1024));
        ns.Api.PutKey("consul-0", "k/nothing", string.Empty);
        string[] expected = OddKeys.Describe(ns, "consul-0");
        string address = $"{shell.One("Get-ConsulPet @kube").Text("PodIP")}:8500";

        Run("Export-ConsulKey -Path ours.json; consul kv export | Set-Content theirs.json -Encoding Unicode");
        Assert.True(JsonNode.DeepEquals(ReadJson("theirs.json"), ReadJson("ours.json")));

        Run("consul kv delete -recurse ''; Import-ConsulKey theirs.json -PetSet consul");
        Assert.Equal(expected, OddKeys.Describe(ns, "consul-0"));

        Run("consul kv delete -recurse ''; Import-ConsulKey ours.json -Address $env:CONSUL_HTTP_ADDR");
        Assert.Equal(expected, OddKeys.Describe(ns, "consul-0"));

        // The consul command puts each name into a URL. Which of these names survive that depends on its version.
        Run("Get-ConsulKey | Where-Object Key -match '//|\\./|\\s$|\\n|^/|%|/$' | Remove-ConsulKey -Confirm:$false");
        expected = OddKeys.Describe(ns, "consul-0");
        Run("Export-ConsulKey k/ -Path ours.json -Force; consul kv delete -recurse ''; consul kv import '@ours.json'");
        Assert.Equal(expected, OddKeys.Describe(ns, "consul-0"));

        JsonNode? ReadJson(string file) => JsonNode.Parse(File.ReadAllText(Path.Combine(ns.Folder, file)));

        void Run(string script) => UserScript.Run(ns, $"$env:CONSUL_HTTP_ADDR = '{address}'\n{script}");
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Export_is_private_and_a_failed_one_keeps_the_earlier_file(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "export-file");
        using Shell shell = Start(ns, "earlier");
        ns.Api.PutKey("consul-0", "shop/a");
        string file = Path.Combine(ns.Folder, "shop.yaml");

        Assert.Equal("OutFileExists", shell.Run("Export-ConsulKey shop/* $file @kube").ErrorId);
        Assert.Equal("KeyNotFound", shell.Run("Export-ConsulKey shop/*, Shop/a $file @kube -Force").ErrorId);
        Assert.Equal("earlier", File.ReadAllText(file));

        shell.Ok("Export-ConsulKey shop/*, shop/a $file @kube -Force");
        Assert.Single(JsonSerializer.Deserialize<JsonElement[]>(File.ReadAllText(file))!);
        Assert.Equal("UserWrite, UserRead", $"{new FileInfo(file).UnixFileMode}");
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Settings_in_the_manual_have_the_values_in_their_comments(ClusterKind cluster)
    {
        string yaml = Document.ReadBlock("docs/keys.md", "settings");
        using var ns = new TestNamespace(cluster, "key-settings");
        using Shell shell = Start(ns, yaml);

        shell.Ok(Import);

        Assert.Equal(
            Regex.Matches(yaml, "# (.*) is '(.*)'").Select(static comment => comment.Result("$1=$2")).Order(),
            shell.Ok("Get-ConsulKey @kube").Output.Select(static key => $"{key.Text("Key")}={key.Text("Value")}")
        );
    }

    [Scenario(ClusterKind.Real, NeedsConsul = "1.11")]
    public void Lines_of_the_manual_need_only_a_token_for_their_prefix(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "git-keys");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Secure");

        AssertManualWorks(ns, "consul");
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsConsul = "1.11")]
    public void Lines_of_the_manual_work_for_a_Helm_release(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "helm-keys");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: true).Install(shell);

        AssertManualWorks(ns, HelmRelease.Set);
    }

    private static void AssertManualWorks(TestNamespace ns, string set)
    {
        string prod = $"contexts:\n- name: prod\n  context: {{ cluster: test, user: account, namespace: {ns.Name} }}";
        File.WriteAllText(ns.KubeConfig, File.ReadAllText(ns.KubeConfig).Replace("contexts:", prod));
        string output = UserScript.Run(
            ns,
            $$"""
            $ConfirmPreference = 'None'
            $InformationPreference = 'Continue'
            $null = New-Item config/shop/db/host -Value db -Force
            Set-Content appsettings.json '{ "Logging": { "Level": "Debug" } }'
            'shop/old', 'shopping/a' | Set-ConsulKey -Value x
            $shop = New-ConsulToken shop -WriteKey shop/ -PetSet {{set}}
            $PSDefaultParameterValues['*-ConsulKey:Token'] = $shop.Token
            {{string.Join('\n', ReadmeScenario.ReadBlock("docs/keys.md", "keys from Git"))}}
            Import-ConsulKey shop.json
            "differences: $(@(Compare-ConsulKey shop.json).Count)"
            $PSDefaultParameterValues.Clear()
            "keys: $((Get-ConsulKey shop*).Key)"
            """
        );

        Assert.Matches("(?s)Added.*shop/db/host.*Removed.*shop/old.*Wrote 1 key.*Deleted 1 key.*Exported 2", output);
        Assert.Matches(@"(?s)context 'prod'.*equal \(2 keys\).*Wrote 0 keys.*differences: 0", output);
        Assert.Matches("keys: shop/Logging/Level shop/db/host shopping/a", output);
    }

    private static string[] Export(TestNamespace ns, Shell shell, string arguments)
    {
        shell.Ok($"Export-ConsulKey {arguments} -Path $file -Force @kube");
        string export = File.ReadAllText(Path.Combine(ns.Folder, "shop.yaml"));
        return [.. JsonSerializer.Deserialize<JsonElement[]>(export)!.Select(static item => $"{item.At("key")}")];
    }

    private static void AssertBothRefuse(Shell shell, string errorId)
    {
        Assert.Equal(errorId, shell.Run($"{Import} -Prune").ErrorId);
        Assert.Equal(errorId, shell.Run(Compare).ErrorId);
    }

    // Creates one server, and the file $file.
    private static Shell Start(TestNamespace ns, string yaml, string parameters = "")
    {
        string file = Path.Combine(ns.Folder, "shop.yaml");
        File.WriteAllText(file, yaml);
        Shell shell = parameters.Length == 0 ? ns.Shell() : ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 {parameters} {ShortTimers}");
        shell.Set("file", file);
        return shell;
    }

    private static void Lock(TestNamespace ns, string key)
    {
        using var session = JsonDocument.Parse(ns.Api.PutConsul("consul-0", "session/create", """{"Checks":[]}"""));
        ns.Api.PutKey("consul-0", $"{key}?acquire={session.RootElement.GetProperty("ID")}");
    }

    private static IEnumerable<string> Show(ShellResult result) => result.Output.Select(static item => $"{item}");

    private static string ReadAll(TestNamespace ns) => ns.Api.GetConsul("consul-0", "kv/?recurse").GetRawText();
}
