using System.Net;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class KeyEditScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Too_many_keys_stop_before_a_server_runs_out_of_memory(ClusterKind cluster)
    {
        const string Write = """
            1..300 | ForEach-Object {
                $value = [byte[]]::new(500KB)
                [Random]::Shared.NextBytes($value)
                [pscustomobject]@{ Key = "big/$_"; Value = $value }
            } | Set-ConsulKey @kube
            """;
        using var ns = new TestNamespace(cluster, "full-keys");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", "-Resources @{ requests = @{ memory = '192Mi' }; limits = @{ memory = '192Mi' } }");

        ShellResult result = shell.Run(Write);

        Assert.Equal("ServerLacksMemory", result.ErrorId);
        int stored = ns.Api.Keys("consul-0", "big/").Length;
        Assert.InRange(stored, 30, 299);
        Assert.Contains($"Wrote {stored} keys", $"{result.Errors[0]}", StringComparison.Ordinal);
        shell.Ok("Set-ConsulKey small value @kube; Remove-ConsulKey big/1 @kube");
        Assert.All(shell.Servers().Values, static server => Assert.Equal("0", server.Text("Restarts")));
    }

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Names_bytes_and_flags_arrive_exactly(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "copy-keys");
        using Shell shell = ns.Shell();
        shell.Bootstrap("source", $"-Replicas 1 {ShortTimers}");
        shell.Bootstrap("target", $"-Replicas 1 {ShortTimers}");

        string[] names = OddKeys.Put(ns, "source-0");
        ns.Api.PutKey("source-0", "k/large", new string('x', 512 * 1024));
        ns.Api.PutKey("source-0", "k/nothing", string.Empty);
        string[] expected = OddKeys.Describe(ns, "source-0");
        const string Copy = "Get-ConsulKey * source @kube | Set-ConsulKey -PetSet target";

        Assert.Contains($"new ({names.Length + 2} keys)", shell.Show($"{Copy} -WhatIf"), StringComparison.Ordinal);
        shell.Ok(Copy);
        Assert.Equal(expected, OddKeys.Describe(ns, "target-0"));

        string indexes = ns.Api.GetConsul("target-0", "kv/?recurse").GetRawText();
        shell.Ok(Copy);
        Assert.Equal(indexes, ns.Api.GetConsul("target-0", "kv/?recurse").GetRawText());

        shell.Ok("Get-ConsulKey 'k/*old' target @kube | Remove-ConsulKey -Confirm:$false");
        Assert.Equal(
            expected.Where(static key => !key.Contains("old", StringComparison.Ordinal)),
            OddKeys.Describe(ns, "target-0")
        );

        shell.Ok("Get-ConsulKey * target @kube | Remove-ConsulKey -Confirm:$false");
        Assert.Empty(shell.Ok("Get-ConsulKey * target @kube").Output);
        shell.Ok($"Save-ConsulSnapshot source @kube -Path '{ns.Folder}/a.snap'");
        shell.Ok($"Get-ConsulSnapshotKey '{ns.Folder}/a.snap' | Set-ConsulKey -PetSet target @kube");
        Assert.Equal(expected, OddKeys.Describe(ns, "target-0"));

        // A leading slash counts only if such a key exists.
        string named = names.Contains("/k/a") ? "/k/a" : "k/a";
        Assert.Equal(named, shell.One($"Get-ConsulKey /k/a target -KubeConfig '{ns.KubeConfig}'").Text("Key"));
        shell.Ok("Remove-ConsulKey /k/a -PetSet target @kube -Confirm:$false");
        Assert.Equal(
            expected.Where(key => !key.StartsWith($"{named}|", StringComparison.Ordinal)),
            OddKeys.Describe(ns, "target-0")
        );

        Assert.Equal("KeyNotChanged", shell.Run("Set-ConsulKey big ('x' * 600KB) -PetSet target @kube").ErrorId);
    }

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Changed_and_locked_keys_stay_and_the_others_continue(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "edit-keys");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        shell.Ok("Set-ConsulKey a 1 -Flags 7 @kube; 'b', 'c', 'lock' | Set-ConsulKey -Value 3 @kube");
        shell.Set("address", $"{shell.One("Get-ConsulPet @kube").Text("PodIP")}:8500");
        shell.Set("keys", shell.Ok("Get-ConsulKey a, b -Address $address").Output);

        Assert.Equal("7", shell.One("Set-ConsulKey a changed @kube -PassThru").Text("Flags"));
        Assert.Equal("a", Skipped("$keys | Set-ConsulKey -Value 5"));
        Assert.Equal("a", Skipped("$keys[0] | Remove-ConsulKey -PetSet consul @kube -Force -Confirm:$false"));

        using var session = JsonDocument.Parse(ns.Api.PutConsul("consul-0", "session/create", """{"Checks":[]}"""));
        ns.Api.PutKey("consul-0", $"lock?acquire={session.RootElement.GetProperty("ID")}", "4");
        Assert.Equal("lock", Skipped("Set-ConsulKey lock 6 @kube"));
        Assert.Equal("True", shell.One("Set-ConsulKey lock 6 @kube -Force -PassThru").Text("IsLocked"));
        Assert.Equal(["changed", "5", "3", "6"], Read("Value"));

        // Another client writes while the command waits for its one answer.
        int earlierQuestions = shell.Host.Questions.Count;
        shell.Host.Answer = 0;
        shell.Host.OnQuestion = () => ns.Api.PutKey("consul-0", "b", "later");
        ShellResult removal = shell.Run("Get-ConsulKey @kube | Remove-ConsulKey -Confirm");
        Assert.Equal(["b", "lock"], removal.Errors.Select(static error => $"{error.TargetObject}"));
        Assert.Equal(earlierQuestions + 1, shell.Host.Questions.Count);
        Assert.Equal(["b", "lock"], Read("Key"));

        string Skipped(string command)
        {
            ShellResult result = shell.Run(command);
            Assert.Equal("KeyNotChanged", result.ErrorId);
            return $"{Assert.Single(result.Errors).TargetObject}";
        }

        IEnumerable<string> Read(string property) =>
            shell.Ok("Get-ConsulKey @kube").Output.Select(key => key.Text(property));
    }

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Tables_and_copies_of_keys_work_in_a_real_shell(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "key-tables");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");

        string output = UserScript.Run(
            ns,
            """
            function Show-Error([scriptblock] $Command) { try { & $Command } catch { "error: $_" } }
            $ErrorActionPreference = 'Stop'
            Set-Content excel.csv "KEY,value`r`na,grün`r`n,`r`n`r`nb,`r`n,`r`n" -Encoding utf8BOM
            Show-Error { Import-Csv excel.csv -Delimiter ';' | Set-ConsulKey }
            "keys: $(@(Get-ConsulKey).Count)"
            $null = Import-Csv excel.csv | Set-ConsulKey -PassThru | Select-Object -First 1
            "sizes: $((Get-ConsulKey).Size)"

            Get-ConsulKey a | Export-Clixml a.xml
            Get-ConsulKey a | Export-Csv a.csv
            Get-ConsulKey a | Add-Member Value added -Force -PassThru | Set-ConsulKey
            Show-Error { Import-Clixml a.xml | Set-ConsulKey }
            Show-Error { Import-Csv a.csv | Remove-ConsulKey -Confirm:$false }
            Show-Error { Get-ConsulKey a | Select-Object Key | Remove-ConsulKey -Confirm:$false }
            "value: $((Get-ConsulKey a).Value)"

            Set-Content short.csv "Key,Value`na`nc,1"
            Show-Error { Import-Csv short.csv | Set-ConsulKey }
            Set-Content open.csv "Key,Value`nc,1`nd," -NoNewline
            Import-Csv open.csv | Set-ConsulKey
            "empty: $((Get-ConsulKey d).Size)"
            Set-Content cut.csv "Key,Value`nc,1`na" -NoNewline
            Show-Error { Import-Csv cut.csv | Set-ConsulKey }

            $env:CONSUL_NAMESPACE = 'team'
            Show-Error { Remove-ConsulKey c -Confirm:$false }
            $env:CONSUL_NAMESPACE = 'default'
            "kept: $((Get-ConsulKey c).Value)"
            """
        );

        Assert.Matches("(?s)error: Cannot read the column.*keys: 0.*sizes: 5 0", output);
        Assert.Matches("(?s)(error: [^\n]*has changed since.*){2}error: [^\n]*lost the prop.*value: added", output);
        Assert.Matches("(?s)missing or null.*empty: 0.*ends without a value.*error: CONSUL_NAMESPACE.*kept: 1", output);
    }

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Denied_key_ends_the_command_with_an_account(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "denied-keys");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 1 -Acl {ShortTimers}");
        string token = ns.CreateAclToken(
            "app",
            """
            key_prefix "app/" { policy = "write" }
            key_prefix "read/" { policy = "read" }
            """
        );
        shell.Set("token", new NetworkCredential(string.Empty, token).SecurePassword);
        shell.Set("names", Enumerable.Range(1, 70).Select(static number => $"app/{number}").Append("read/a").ToArray());
        shell.Ok("Set-ConsulKey hidden/a 1 @kube");

        ShellResult write = shell.Run("$names | Set-ConsulKey -Value 1 @kube -Token $token");
        ShellResult removal = shell.Run("Remove-ConsulKey app/1, hidden/a @kube -Token $token -Confirm:$false");

        Assert.Equal("ConsulPermissionDenied", write.ErrorId);
        Assert.Matches(@"(?s)Wrote 64 keys.*not written \(7 keys\)", $"{write.Errors.Single()}");
        Assert.Matches("denied.*Nothing was changed", $"{removal.Errors.Single()}");
        Assert.Equal(64, ns.Api.Keys("consul-0", "app/").Length);
    }
}
