using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>What Compare-ConsulKey shows before an import, and the copy with which a user takes it back.</summary>
public sealed class KeyUndoScenario
{
    private const string Import = "Import-ConsulKey $file -Prefix k @kube";

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Printed_line_takes_back_a_bad_prune_and_leaves_added_keys(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "undo-import");
        using Shell shell = Start(ns, "a: changed\nadded: x");
        OddKeys.Put(ns, "consul-0");
        string[] before = OddKeys.Describe(ns, "consul-0");

        string screen = shell.Show($"{Import} -Prune");

        Assert.Matches(@"Deleted \d+ keys: .*'k/search'", screen);
        (string line, string copy) = FindUndo(screen);
        Assert.DoesNotContain("-Prune", line, StringComparison.Ordinal);
        Assert.Equal("UserWrite, UserRead", $"{new FileInfo(copy).UnixFileMode}");

        string undoScreen = shell.Show(line);

        Assert.Equal(["k/added|0|eA=="], OddKeys.Describe(ns, "consul-0").Except(before));
        Assert.Empty(before.Except(OddKeys.Describe(ns, "consul-0")));
        File.Delete(copy);
        File.Delete(FindUndo(undoScreen).Copy);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Import_saves_a_copy_only_of_what_it_replaces_and_changes_nothing_without_it(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "import-copy");
        using Shell shell = Start(ns, "a: 1\nb: 1");
        string folder = Path.Combine(ns.Folder, "copies");
        string import = $"{Import} -PreviousPath '{folder}/'";

        shell.Ok($"{import}; {import}; Set-ConsulKey k/a 2 @kube");
        Assert.Contains(folder, shell.Show($"{import} -WhatIf"), StringComparison.Ordinal);
        Assert.False(Directory.Exists(folder));

        Assert.Equal("OutFileExists", shell.Run($"{Import} -PreviousPath '{ns.KubeConfig}'").ErrorId);
        Assert.Equal("OutFileUnwritable", shell.Run($"{Import} -PreviousPath '{ns.KubeConfig}/a.json'").ErrorId);
        Assert.Equal("InvalidArgument", shell.Run($"{Import} -PreviousPath '{folder}.yaml'").ErrorId);
        Assert.Equal("InvalidArgument", shell.Run($"{import} -SkipCopy").ErrorId);
        Assert.Equal("2", shell.One("Get-ConsulKey k/a @kube").Text("Value"));

        shell.Ok(import);
        string copy = File.ReadAllText(Assert.Single(Directory.GetFiles(folder)));
        Assert.Equal("k/a", $"{Assert.Single(JsonSerializer.Deserialize<JsonElement[]>(copy)!).At("key")}");
        Assert.DoesNotMatch("put them back", shell.Show($"Set-ConsulKey k/a 3 @kube; {Import} -SkipCopy"));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Last_ten_copies_of_each_target_stay(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "ten-copies");
        using Shell shell = Start(ns, "a: 1");
        string address = $"{shell.Servers()["consul-0"].Text("PodIP")}:8500";
        string otherCopy = Overwrite($"Import-ConsulKey $file -Prefix k -Address {address}");
        string otherPrefixCopy = FindUndo(
            shell.Show("Set-ConsulKey other/a 2 @kube; Import-ConsulKey $file -Prefix other @kube")
        ).Copy;

        string[] copies = [.. Enumerable.Range(0, 12).Select(_ => Overwrite(Import))];

        Assert.Equal(copies[2..], copies.Where(File.Exists));
        Assert.True(File.Exists(otherCopy));
        Assert.True(File.Exists(otherPrefixCopy));
        Array.ForEach([otherCopy, otherPrefixCopy, .. copies], File.Delete);

        string Overwrite(string import) => FindUndo(shell.Show($"Set-ConsulKey k/a 2 @kube; {import}")).Copy;
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Detailed_comparison_shows_the_lines_that_differ_but_no_secret(ClusterKind cluster)
    {
        const string Yaml = """
            data: "same: 1\nport: 81\npassword: hunter3\n"
            password: hunter3
            """;
        using var ns = new TestNamespace(cluster, "key-lines");
        using Shell shell = Start(ns, Yaml);
        ns.Api.PutKey("consul-0", "k/data", "same: 1\nport: 80\npassword: hunter2\n");
        shell.Ok("'k/password' | Set-ConsulKey -Value hunter2 @kube; Set-ConsulKey k/old gone @kube");
        const string Compare = "Compare-ConsulKey $file -Prefix k @kube";

        Assert.DoesNotMatch("port:|gone", shell.Show($"{Compare}; ({Compare}).Lines"));
        string screen = shell.Show($"{Compare} -Detailed");

        Assert.Matches(@"(?s)k/data.*- port: 80\s+\+ port: 81.*k/old.*- gone.*k/password", screen);
        Assert.DoesNotMatch("hunter|same", screen + shell.Show($"({Compare} -Detailed).Lines"));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Export_of_a_prefix_without_keys_is_empty_and_can_be_imported(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "empty-export");
        using Shell shell = Start(ns, string.Empty);
        string export = Path.Combine(ns.Folder, "empty.json");

        foreach (string prefix in (string[])["shop/", "shop/*", "*"])
        {
            shell.Ok($"Export-ConsulKey {prefix} '{export}' -Force @kube; Import-ConsulKey '{export}' @kube");
            Assert.Equal("[]", File.ReadAllText(export));
        }

        Assert.Equal("KeyNotFound", shell.Run($"Export-ConsulKey /* '{export}' -Force @kube").ErrorId);

        shell.Ok($"Set-ConsulKey a 1 @kube; Export-ConsulKey * '{export}' -Force @kube; Remove-ConsulKey a @kube");
        string lastGoodExport = File.ReadAllText(export);
        Assert.Equal("KeyNotFound", shell.Run($"Export-ConsulKey * '{export}' -Force @kube").ErrorId);
        Assert.Equal(lastGoodExport, File.ReadAllText(export));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Recipe_for_Spring_stores_each_file_as_one_key(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "spring-keys");
        using Shell shell = Start(ns, string.Empty);
        DirectoryInfo folder = Directory.CreateDirectory(Path.Combine(ns.Folder, "config"));
        foreach (string name in (string[])["application.yml", "orders,dev.yaml", "README.md"])
        {
            File.WriteAllText(Path.Combine(folder.FullName, name), "name: grün\r\n");
        }

        UserScript.Run(ns, string.Join('\n', ReadmeScenario.ReadBlock("docs/keys.md", "keys for Spring")));

        Assert.Equal(
            ["config/application/data=name: grün\r\n", "config/orders,dev/data=name: grün\r\n"],
            shell.Ok("Get-ConsulKey @kube").Output.Select(static key => $"{key.Text("Key")}={key.Text("Value")}")
        );
    }

    [Scenario(ClusterKind.Sandbox, NeedsConsul = "1.22")]
    public void Key_whose_name_Consul_rejects_is_deleted_only_without_other_keys(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "rejected-keys");
        using Shell shell = Start(ns, "keep: x", "-ServerConfig @{ disable_kv_key_validation = $true }");
        string address = shell.Servers()["consul-0"].Text("PodIP");
        foreach (string path in (string[])["k/a%2520b", "k/a%2520c", "k/end%20", "k/ending", "k/keep", "k/x%20"])
        {
            ns.Api.Run("consul-0", "curl", "-sSf", "-X", "PUT", "-d", "x", $"{address}:8500/v1/kv/{path}");
        }

        shell.Ok("Update-ConsulPetSet consul -ServerConfig @{ disable_kv_key_validation = $false } -Force @kube");

        ShellResult read = shell.Run($"Get-ConsulKey 'k/x ' -KubeConfig '{ns.KubeConfig}'");
        Assert.Matches("Consul rejects the name", $"{read.Errors[0]}");
        Assert.Matches("Remove-ConsulKey", shell.Run($"{Import} -Prune").Errors[0].ErrorDetails.RecommendedAction);
        Assert.Matches("'k/ending'", $"{Assert.Single(shell.Run("Remove-ConsulKey 'k/end ' @kube").Errors)}");
        Assert.Matches("'k/a%20c'", $"{Assert.Single(shell.Run("Remove-ConsulKey 'k/a%20b' @kube").Errors)}");
        Assert.Equal("KeyNotFound", shell.Run("Remove-ConsulKey 'k/keep ' @kube").ErrorId);

        shell.Host.Answer = 0;
        shell.Host.OnQuestion = () => ns.Api.PutKey("consul-0", "k/xy");
        Assert.Matches("'k/xy'", $"{Assert.Single(shell.Run("Remove-ConsulKey 'k/x ' @kube -Confirm").Errors)}");
        Assert.Equal(7, ns.Api.Keys("consul-0", "k/").Length);

        shell.Ok("Get-ConsulKey k/* @kube | Where-Object Key -ne k/keep | Remove-ConsulKey");
        Assert.Equal(["k/keep"], ns.Api.Keys("consul-0", "k/"));
    }

    private static (string Line, string Copy) FindUndo(string screen)
    {
        Match line = Regex.Match(screen, @"(?<=put them back, run: )Import-ConsulKey '?(?<copy>.+\.json).*");
        Assert.True(line.Success, screen);
        return (line.Value, line.Groups["copy"].Value);
    }

    // Creates one server, and the file $file.
    private static Shell Start(TestNamespace ns, string yaml, string? settings = null)
    {
        Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 1 {settings ?? ShortTimers}");
        shell.Set("file", Path.Combine(ns.Folder, "k.yaml"));
        File.WriteAllText(Path.Combine(ns.Folder, "k.yaml"), yaml);
        return shell;
    }
}
