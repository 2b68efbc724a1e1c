using System.Net;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class KeyRestoreScenario
{
    private const string Server = "consul-0";
    private const string Restore =
        "Restore-ConsulSnapshot $file consul @kube -PreviousPath \"$file.$([guid]::NewGuid()).snap\"";

    [Scenario(ClusterKind.Real)]
    public void Only_the_named_keys_change_under_a_writer(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "keys");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure -Replicas 1 {ShortTimers}");
        Set(
            ns,
            "hidden"u8.ToArray(),
            "app/deleted",
            "app/changed",
            "app/flags",
            "app/same",
            "APP/other",
            "race/a",
            "race/b",
            "race/c",
            "race/locked"
        );
        Set(ns, [1], [.. Enumerable.Range(0, 1000).Select(static number => $"app/gone/{number}")]);

        // A newer Consul rejects the segment "..", and a space at the end.
        string odd = ns.Cluster.HasConsul(1, 21) ? "app/gone//./%2F?#\"\n\u00e4" : "app/gone//../%2F?#\"\n\u00e4 ";
        Set(ns, [0, 255], "app/gone/binary", "app/gone/*`?", odd, "app/gone/[1]");
        Set(ns, [], "app/gone/");

        // As Base64, two small ones exceed a transaction. The others are just below and above its limit, and the
        // largest value.
        foreach (int size in (int[])[200_000, 200_001, 392_900, 393_216, 524_288])
        {
            ns.Api.PutConsul(
                Server,
                $"kv/app/gone/{Uri.EscapeDataString($"large ?#+\u00e4{size}")}?flags=7",
                new string('>', size)
            );
        }

        string file = shell.One($"Save-ConsulSnapshot consul '{ns.Folder}' @kube").Text("Path");
        shell.Set("file", file);
        Dictionary<string, (string Content, long Index)> saved = Read(ns);
        AssertListed(shell);

        ns.Api.PutConsul(
            Server,
            "txn",
            """[{"KV":{"Verb":"delete-tree","Key":"app/gone/"}},{"KV":{"Verb":"delete","Key":"app/deleted"}}]"""
        );
        Set(ns, "later"u8.ToArray(), "app/changed", "app/added", "APP/other", "race/b", "race/c");
        ns.Api.PutConsul(Server, "kv/app/flags", "hidden");
        Dictionary<string, (string Content, long Index)> before = Read(ns);
        using var writer = new SteadyWriter(ns, Server);
        shell.Set("ConfirmPreference", "High");
        AssertRefusals(ns, shell, file);
        Assert.Equal(before, Read(ns));

        Assert.Equal(
            "later",
            shell
                .One($"{Restore} -Key app/* -Confirm:$false -PassThru | Get-ConsulSnapshotKey -Key app/changed")
                .Text("Value")
        );
        Dictionary<string, (string Content, long Index)> after = Read(ns);
        string[] untouched = ["app/same", "app/added", "APP/other", "race/a", "race/b", "race/c", "race/locked"];
        Assert.Equal(saved.Count + 1, after.Count);
        Assert.All(untouched, key => Assert.Equal(before[key], after[key]));
        Assert.All(saved.Keys.Except(untouched), key => Assert.Equal(saved[key].Content, after[key].Content));
        shell.None($"{Restore} -Key app/* -Confirm:$false -PassThru");
        Assert.Equal(after, Read(ns));

        AssertClientsWin(ns, shell, saved["race/c"].Content);
        writer.AssertNothingLost();
    }

    private static void AssertListed(Shell shell)
    {
        const string Get = "Get-ConsulSnapshotKey $file";
        Assert.Equal(
            $"hidden 6 {ulong.MaxValue}",
            shell.One($"$key = {Get} app/same; $key.Value, $key.Size, $key.Flags -join ' '").ToString()
        );
        Assert.Equal("0 255", shell.One($"({Get} 'app/gone/[1]').GetBytes() -join ' '").ToString());
        Assert.Matches(@"6 +\d+ app/same\s*$", shell.Show($"{Get} app/same"));
        Assert.Equal("SnapshotKeyNotFound", shell.Run($"{Get} app/Same").ErrorId);
        shell.None($"{Get} none/*");
    }

    private static void AssertRefusals(TestNamespace ns, Shell shell, string file)
    {
        Assert.Matches(
            @"New \(1011 keys\).*\s+Changed \(2 keys\): 'app/changed', 'app/flags'\s+Same \(1 key\)",
            shell.Show($"{Restore} -Key app/* -WhatIf")
        );
        Assert.Matches(
            @"New \(2 keys\)",
            shell.Show($"{Restore} -Key (Get-ConsulSnapshotKey $file 'app/gone/`**', app/gone//*) -WhatIf")
        );
        Assert.Equal("SnapshotKeyNotFound", shell.Run($"{Restore} -Key app/*, none/*").ErrorId);
        Assert.Equal("InvalidArgument", shell.Run($"{Restore} -ConsulNamespace team").ErrorId);
        Assert.NotEmpty(shell.Run($"{Restore} -Key $null").Errors);
        File.WriteAllBytes($"{file}.cut.snap", File.ReadAllBytes(file)[..^20]);
        Assert.Equal("SnapshotInvalid", shell.Run($"$file = \"$file.cut.snap\"; {Restore} -Key app/*").ErrorId);

        const int No = 2;
        shell.Host.Answer = No;
        shell.None($"{Restore} -Key app/*");
        Assert.Equal(2, shell.Host.Questions.Count);
        shell.None("Get-ConsulSnapshotKey $file app/* | Restore-ConsulSnapshot -PetSet consul @kube");
        Assert.Contains(
            "overwrite 2 keys and create 1011 keys",
            Assert.Single(shell.Host.Questions.Skip(2)),
            StringComparison.Ordinal
        );

        ns.Api.PutConsul(
            Server,
            "acl/policy",
            """{"Name":"no-keys","Rules":"operator = \"read\"\nnode_prefix \"\" { policy = \"read\" }"}"""
        );
        string token = Field(
            ns.Api.PutConsul(Server, "acl/token", """{"Policies":[{"Name":"no-keys"}]}"""),
            "SecretID"
        );
        shell.Set("token", new NetworkCredential(string.Empty, token).SecurePassword);
        Assert.All(["app/changed", "app/deleted"], key =>
            Assert.Equal(
                "ConsulPermissionDenied",
                shell.Run($"{Restore} -Key {key} -Token $token -Confirm:$false").ErrorId
            )
        );
    }

    // A client creates one key and changes another while the user reads the comparison.
    private static void AssertClientsWin(TestNamespace ns, Shell shell, string saved)
    {
        ns.Api.PutConsul(Server, "txn", """[{"KV":{"Verb":"delete","Key":"race/a"}}]""");
        ns.Api.PutConsul(
            Server,
            $"kv/race/locked?acquire={Field(ns.Api.PutConsul(Server, "session/create", "{}"), "ID")}",
            "held"
        );
        shell.Set("client", () => Set(ns, [9], "race/a", "race/b"));
        ShellResult result = shell.Run(
            $"{Restore} -Key race/* -Confirm:$false 6>&1 | ForEach-Object {{ if (\"$_\" -like 'Keys in*') {{ "
                + "$client.Invoke() } }"
        );
        Assert.Equal("SnapshotKeyNotRestored", result.ErrorId);
        Assert.Equal(
            ["'race/a', 'race/b'.", "'race/locked'."],
            result.Errors.Select(static error => error.Exception.Message.Split(": ")[^1])
        );
        Assert.Equal(
            ["race/c"],
            Read(ns).Where(key => key.Key[0] == 'r' && key.Value.Content == saved).Select(static key => key.Key)
        );
    }

    private static string Field(string json, string name) => JsonDocument.Parse(json).RootElement.At(name).ToString();

    private static void Set(TestNamespace ns, byte[] value, params string[] keys)
    {
        foreach (
            var batch in keys.Select(key => new
                {
                    KV = new
                    {
                        Verb = "set",
                        Key = key,
                        Value = value,
                        Flags = ulong.MaxValue,
                    },
                })
                .Chunk(64)
        )
        {
            ns.Api.PutConsul(Server, "txn", JsonSerializer.Serialize(batch));
        }
    }

    private static Dictionary<string, (string Content, long Index)> Read(TestNamespace ns) =>
        ns
            .Api.GetConsul(Server, "kv/?recurse")
            .EnumerateArray()
            .Where(static key => key.At("Key").ToString().Split('/')[0] is not ("steady" or "user"))
            .ToDictionary(
                static key => key.At("Key").ToString(),
                static key => ($"{key.At("Flags")} {key.At("Value")}", key.At("ModifyIndex").GetInt64())
            );
}
