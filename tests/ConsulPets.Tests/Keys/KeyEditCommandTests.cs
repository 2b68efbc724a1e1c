using System.Management.Automation;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Keys;

/// <summary>The input of the commands for keys, and faults that a real server does not show on demand.</summary>
public sealed class KeyEditCommandTests : FakeShellTest
{
    private const string SetMany = "1..200 | ForEach-Object { \"k$_\" } | Set-ConsulKey -Value hunter2 @kube";

    // The sessions of these tests lack ConvertFrom-Csv.
    private const string ConvertFromCsv = """
        param($lines)
        $headers = $lines[0].Split(',')
        foreach ($line in $lines[1..($lines.Count - 1)]) {
            $row = [ordered] @{}
            $headers | ForEach-Object { $row[$_] = $line.Split(',')[$row.Count] }
            [pscustomobject] $row
        }
        """;

    private readonly Dictionary<string, JsonNode> store = [];
    private Func<FakeCall, int, Task?> onWrite = static (_, _) => null;
    private int writeCount;
    private bool deniesTransactions;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Shell.Set("csv", ScriptBlock.Create(ConvertFromCsv));
        Shell.Set("address", $"{Server.Address}");
        Server.On("PUT", ".*/v1/txn", TransactAsync);
        Server.On("GET", ".*/v1/kv/(?<key>.*)", call =>
        {
            call.Context.Response.Headers["X-Consul-Index"] = "7";
            if (call.Context.Request.Query.ContainsKey("keys"))
            {
                return call.AnswerAsync(200, JsonSerializer.Serialize(store.Keys));
            }

            if (call.Context.Request.Query.ContainsKey("recurse"))
            {
                return call.AnswerAsync(200, $"[{string.Join(',', store.Values)}]");
            }

            return store.TryGetValue(call["key"], out JsonNode? key)
                ? call.AnswerAsync(200, $"[{key}]")
                : call.TextAsync(404, string.Empty);
        });
    }

    [Theory]
    [InlineData("Set-ConsulKey a grün", "grün")]
    [InlineData("Set-ConsulKey /a 1.10", "1.10")]
    [InlineData("Set-ConsulKey a 30s", "30s")]
    [InlineData("[cultureinfo]::CurrentCulture = 'de-DE'; Set-ConsulKey a (3 / 2)", "1.5")]
    [InlineData("Set-ConsulKey a $true", "true")]
    [InlineData("Set-ConsulKey a ''", "")]
    [InlineData("Set-ConsulKey a ([byte[]] (104, 105))", "hi")]
    [InlineData("Set-ConsulKey a ([byte] 104)", "h")]
    [InlineData("'hi' | Set-ConsulKey a", "hi")]
    [InlineData("& $csv 'KEY, value ', ',', 'a, hi ' | Set-ConsulKey", " hi ")]
    [InlineData("@{ a = 'hi' }.GetEnumerator() | Set-ConsulKey", "hi")]
    [InlineData("@{ b = 'hi' }.GetEnumerator() | Set-ConsulKey -Key { $_.Key -replace 'b', 'a' }", "hi")]
    public void Value_is_converted_as_documented(string command, string expected)
    {
        Shell.Ok(
            $"$old = [cultureinfo]::CurrentCulture; "
                + $"try {{ {command} @kube }} finally {{ [cultureinfo]::CurrentCulture = $old }}"
        );

        Assert.Equal("a", Assert.Single(store.Keys));
        Assert.Equal(expected, Encoding.UTF8.GetString(Convert.FromBase64String($"{store["a"]["Value"]}")));
    }

    [Theory]
    [InlineData("Set-ConsulKey a @{ b = 'hunter2' }", "has the type Hashtable")]
    [InlineData("Set-ConsulKey a $null", "or null")]
    [InlineData("'hunter2', 'hunter2' | Set-ConsulKey a", "exactly one text")]
    [InlineData("& $csv 'Key;Value', 'a;hunter2' | Set-ConsulKey", "-Delimiter")]
    [InlineData("& $csv 'Key', 'a' | Set-ConsulKey", "has no value")]
    [InlineData("& $csv 'Key,Value', 'a,1', ',hunter2' | Set-ConsulKey", "name of a key is missing")]
    [InlineData("& $csv 'Key,Value', 'a,1', '/a,hunter2' | Set-ConsulKey", "'a' twice")]
    [InlineData("& $csv 'Key,Value,Flags', 'a,1,1.8E+19' | Set-ConsulKey", "not a whole number")]
    [InlineData("& $csv 'Key,Value,Size', 'a,,3' | Set-ConsulKey", "binary data can be missing")]
    [InlineData("& $csv 'Key,Value', \"a,hunter2`u{fffd}\" | Set-ConsulKey", "not decoded")]
    [InlineData("[pscustomobject] @{ key = 'a'; flags = 0; value = 'eA==' } | Set-ConsulKey", "Base64")]
    [InlineData(
        "[pscustomobject] @{ key = 'a'; flags = 0; value = 'eA=='; partition = 'p' } | Set-ConsulKey",
        "Base64"
    )]
    [InlineData("& $csv 'Key,Value,ConsulNamespace', 'a,1,team' | Set-ConsulKey", "Enterprise")]
    [InlineData("Get-ConsulPetSet @kube | Set-ConsulKey a 1", "no column 'Key'")]
    [InlineData("Get-ConsulPetSet @kube | Remove-ConsulKey a -Confirm:$false", "cannot be used together")]
    [InlineData("& $csv 'Key,Value,Flag', 'a,1,7' | Set-ConsulKey", "column 'Flag'")]
    [InlineData("& $csv 'Settings', 'Key' | Set-ConsulKey", "only 'Settings'")]
    [InlineData("'[{\"key\":\"a\",\"value\":\"hunter2\"}]' | Set-ConsulKey", "there is no value")]
    [InlineData("('k' * 200) + 'hunter2' | Set-ConsulKey -Value $null", "or null")]
    [InlineData("Get-ConsulKey ('k' * 5MB)", "more than 65,536 characters")]
    [InlineData("Remove-ConsulKey '' -Confirm:$false", "name of a key is missing")]
    [InlineData("Remove-ConsulKey a -Address $address", "cannot be used together")]
    public void Unclear_input_changes_nothing(string command, string expected)
    {
        ShellResult result = Shell.Run($"{command} @kube");

        Assert.Equal("InvalidArgument", result.ErrorId);
        Assert.Contains(expected, $"{Assert.Single(result.Errors)}", StringComparison.Ordinal);
        Assert.DoesNotMatch("hunter2", $"{result.Errors[0]}");
        Assert.Empty(store);
    }

    [Theory]
    [InlineData("app//color", "Did you mean 'app/color'?")]
    [InlineData("app/./color", "Did you mean 'app/color'?")]
    [InlineData("app/x/../color", "Did you mean 'app/color'?")]
    [InlineData("app/color\u00A0", "(no-break space). Did you mean 'app/color'?")]
    [InlineData("\uFEFFapp/color", "(byte order mark). Did you mean 'app/color'?")]
    public void Misleading_name_is_created_only_with_Force(string name, string expected)
    {
        Shell.Set("name", name);

        ShellResult result = Shell.Run("Set-ConsulKey $name blue @kube");

        Assert.Contains(expected, $"{Assert.Single(result.Errors)}", StringComparison.Ordinal);
        Assert.Empty(store);
        Shell.Ok("Set-ConsulKey $name blue @kube -Force; Set-ConsulKey $name green @kube");
        Assert.Equal(name, Assert.Single(store.Keys));
    }

    [Theory]
    [InlineData("app/")]
    [InlineData("app/a b/100%")]
    [InlineData("app/.hidden/a..b")]
    [InlineData("team/\U0001F469\u200D\U0001F4BB")]
    [InlineData("東京\u3000支店")]
    public void Unusual_name_that_applications_can_read_is_created(string name)
    {
        Shell.Set("name", name);

        Shell.Ok("Set-ConsulKey $name blue @kube");

        Assert.Equal(name, Assert.Single(store.Keys));
    }

    [Fact]
    public void Change_records_the_identity_of_the_data_and_a_preview_does_not()
    {
        Set.Consul.Settings["ConnectEnabled"] = true;
        Set.Change(static set => set["metadata"]!["creationTimestamp"] = DateTime.UtcNow);
        var root = new JsonObject { ["CreateIndex"] = 5, ["NotBefore"] = DateTime.UtcNow };
        var roots = new JsonObject { ["TrustDomain"] = "first.consul", ["Roots"] = new JsonArray(root) };
        Server.On("GET", ".*/connect/ca/roots", 200, roots.ToJsonString());
        Shell.Ok("Set-ConsulKey a blue @kube -WhatIf");
        Assert.Null(FindRecord());

        Shell.Ok("Set-ConsulKey a blue @kube");

        Assert.Equal($"first.consul/{Set.Uid}", FindRecord());

        string? FindRecord() => (string?)Set.Workload["metadata"]!["annotations"]?["consulpets.io/data-identity"];
    }

    [Fact]
    public void Too_many_keys_for_a_container_of_512_MiB_are_refused()
    {
        const string Rows = "1..1200 | ForEach-Object { [pscustomobject] @{ Key = \"k$_\"; Value = 'x' * 400KB } }";

        string[] output = FreshProcess.Run(
            $"Import-Module '{Repository.Manifest}'; "
                + $"try {{ {Rows} | Set-ConsulKey -KubeConfig '{Server.KubeConfig}' -ErrorAction Stop }} "
                + "catch { \"$_\" }",
            environment: ("DOTNET_GCHeapHardLimit", "0x18000000")
        );

        Assert.Contains("The keys need more than 192 MiB of memory. Nothing was changed.", output);
    }

    [Fact]
    public void Repeated_header_is_no_key()
    {
        ShellResult result = Shell.Run(
            "& $csv 'Key,Value,Flags', 'a,1,', 'Key,Value,Flags', 'key,value,' | Set-ConsulKey @kube"
        );

        Assert.Contains("repeats the header", $"{Assert.Single(result.Errors)}", StringComparison.Ordinal);
        Assert.Equal(["a", "key"], store.Keys);
    }

    [Fact]
    public void Error_quotes_only_the_start_of_a_long_name()
    {
        ShellResult result = Shell.Run("\"name: $('x' * 40)`npassword: hunter2\" | Get-ConsulKey @kube");

        Assert.Equal("KeyNotFound", result.ErrorId);
        Assert.DoesNotMatch("hunter2", $"{result.Errors[0]} {result.Errors[0].ErrorDetails?.RecommendedAction}");
    }

    [Fact]
    public void Address_in_a_table_is_refused() =>
        Assert.Matches(
            "sends no token",
            $"{Shell.Run("& $csv 'Key,Value,Address', \"a,1,$address\" | Set-ConsulKey").Errors.Single()}"
        );

    [Theory]
    [InlineData("007")]
    [InlineData("007, 1.10")]
    public void Name_that_looks_like_a_number_deletes_no_other_key(string names)
    {
        Shell.Ok("'7', '1.1', '007', '1.10' | Set-ConsulKey -Value 1 @kube");

        Shell.Ok($"Remove-ConsulKey {names} @kube -Confirm:$false");

        Assert.Superset(new HashSet<string> { "7", "1.1" }, store.Keys.ToHashSet());
        Assert.DoesNotContain("007", store.Keys);
    }

    [Fact]
    public void Piped_text_is_always_a_key()
    {
        Shell.Ok("'k/plain', 'color', 'consul' | Set-ConsulKey -Value 1 @kube");

        Assert.Equal(["k/plain", "color"], Read("'k/plain', '/color' | Get-ConsulKey"));
        Assert.Equal(["consul"], Read("'consul' | Get-ConsulKey"));
        Assert.Equal(["consul"], Read("'consul' | Get-ConsulKey -PetSet { $_ }"));
        Assert.Equal(["color"], Read("Get-ConsulKey color @kube | Get-ConsulKey"));
        Assert.Equal("KeyNotFound", Shell.Run("'default/consul' | Get-ConsulKey @kube").ErrorId);

        IEnumerable<string> Read(string command) => Shell.Ok($"{command} @kube").Output.Select(static key => $"{key}");
    }

    [Theory]
    [InlineData("$null")]
    [InlineData("& $csv 'Key;Value', 'a;1'")]
    public void Input_that_names_no_key_does_not_select_all_keys(string input) =>
        Assert.Equal("InvalidArgument", Shell.Run($"{input} | Get-ConsulKey -PetSet consul @kube").ErrorId);

    [Fact]
    public void Empty_prefix_does_not_select_all_keys()
    {
        Shell.Ok("Set-ConsulKey a 1 @kube");

        Assert.Empty(Shell.Run("Get-ConsulKey '/*' @kube").Output);
    }

    [Theory]
    [InlineData("'consul' | Get-ConsulKey *")]
    [InlineData("& $csv 'Key,Name', 'b,consul' | Get-ConsulKey")]
    public void Input_that_names_one_key_does_not_select_all_keys(string command) =>
        Assert.Equal("InvalidArgument", Shell.Run($"{command} @kube").ErrorId);

    [Theory]
    [InlineData("Get-ConsulPetSet @kube | Get-ConsulKey")]
    [InlineData("& $csv 'Name', 'consul' | Get-ConsulKey @kube")]
    [InlineData("'default' | Get-ConsulKey a -PetSet { \"$_/consul\" } @kube")]
    public void Input_can_select_the_pet_set(string command)
    {
        Shell.Ok("Set-ConsulKey a 1 @kube");

        Assert.Equal("a", $"{Assert.Single(Shell.Ok(command).Output)}");
    }

    [Fact]
    public void Name_selects_the_key()
    {
        Shell.Ok("Set-ConsulKey -Name a -Value 1 @kube; Set-ConsulKey -Name b -Value 1 @kube");

        Shell.Ok("Remove-ConsulKey -Name a @kube -Confirm:$false");

        Assert.Equal(["b"], store.Keys);
    }

    [Fact]
    public void Error_of_a_piped_key_suggests_a_command_for_its_namespace()
    {
        _ = new FakePetSet(Server, namespaceName: "shop");

        ShellResult result = Shell.Run("& $csv 'Key,Namespace', 'a,shop' | Get-ConsulKey @kube");

        Assert.Contains(
            "-Namespace shop",
            result.Errors.Single().ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Parameter_for_the_cluster_keeps_the_namespace_of_a_row()
    {
        ShellResult result = Shell.Run("& $csv 'Key,Value,Namespace', 'a,1,other' | Set-ConsulKey @kube");

        Assert.Equal("PetSetNotFound", result.ErrorId);
        Assert.Empty(store);
    }

    [Fact]
    public void Row_that_parameters_complete_does_not_overwrite_a_later_change()
    {
        Shell.Ok("Set-ConsulKey a 1 @kube");

        ShellResult result = Shell.Run("& $csv 'Key,Value,PetSet,ModifyIndex', 'a,2,consul,99' | Set-ConsulKey @kube");

        Assert.Equal("KeyNotChanged", result.ErrorId);
    }

    [Fact]
    public void Exported_key_does_not_take_its_context_to_another_kubeconfig()
    {
        Shell.Ok("& $csv 'Key,Value,PetSet,Namespace,Context,KubeConfig', 'a,1,old,old,old,' | Set-ConsulKey @kube");

        Assert.Single(store);
    }

    [Theory]
    [InlineData("& $csv 'Key,Set', 'a,consul' | Get-ConsulKey -PetSet { $_.Set }")]
    [InlineData("& $csv 'Path', 'a' | Get-ConsulKey -InputObject { $_.Path } -PetSet consul")]
    public void Row_selects_one_key_also_with_a_script_block(string command)
    {
        Shell.Ok("'a', 'b' | Set-ConsulKey -Value 1 @kube");

        Assert.Single(Shell.Ok($"{command} @kube").Output);
    }

    [Fact]
    public void Copy_of_a_key_from_a_snapshot_needs_a_target()
    {
        string file = Repository.PathOf("tests", "ConsulPets.Engine.Tests", "Recorded", "consul-2.1", "snapshot.snap");
        Shell.Ok("Connect-ConsulPetSet consul @kube");

        ShellResult result = Shell.Run(
            "@(Get-ConsulSnapshotKey $file)[0] | ForEach-Object { [pscustomobject] @{ "
                + "PSTypeName = \"Selected.$($_.GetType())\"; Key = $_.Key; Value = 1 } } | Set-ConsulKey",
            ("file", file)
        );

        Assert.Equal("InvalidArgument", result.ErrorId);
    }

    [Theory]
    [Trait(Tier.Trait, Tier.CI)]
    [InlineData("$key")]
    [InlineData("$key | Select-Object *")]
    [InlineData("$key | ConvertTo-Csv | ConvertFrom-Csv")]
    public async Task Key_from_a_snapshot_has_no_address_and_goes_to_the_specified_set(string input)
    {
        string file = Repository.PathOf("tests", "ConsulPets.Engine.Tests", "Recorded", "consul-2.1", "snapshot.snap");
        string script = $$"""
            $key = Get-ConsulSnapshotKey '{{file}}' | Where-Object Value | Select-Object -First 1
            {{input}} | Set-ConsulKey -PetSet consul @kube 6> $null
            $written = Get-ConsulKey $key.Key -PetSet consul @kube
            $written.Value -ceq $key.Value
            $key, $written | ForEach-Object { $null -ne $_.PSObject.Properties['Address'] }
            """;

        (string output, _) = await RealPowerShell.RunAsync(Server, script);

        Assert.Equal(["True", "False", "True"], output.Trim().Split(Environment.NewLine));
    }

    [Fact]
    public void Key_does_not_go_back_to_another_cluster_with_the_same_names()
    {
        Shell.Ok("Set-ConsulKey a 1 @kube");
        Shell.Set("key", Shell.Ok("Get-ConsulKey a @kube").Output.Single());
        foreach (int index in Enumerable.Range(0, Set.Consul.Members.Count))
        {
            Set.Consul.Members[index] = Set.Consul.Members[index] with { NodeId = $"{Guid.NewGuid()}" };
        }

        string[] commands = ["Remove-ConsulKey -Confirm:$false", "Set-ConsulKey -Namespace default", "Get-ConsulKey"];
        Assert.All(commands, command => Assert.Equal("InvalidArgument", Shell.Run($"$key | {command}").ErrorId));
        Shell.Ok("Set-ConsulKey a 2 @kube; $key | Set-ConsulKey -PetSet consul");
    }

    [Fact]
    public void Row_can_supply_only_the_location()
    {
        Shell.Ok("Set-ConsulKey a 1 @kube");

        Assert.Single(Shell.Ok("& $csv 'Namespace', 'default' | Get-ConsulKey a consul @kube").Output);
    }

    [Theory]
    [InlineData("$key = Get-ConsulKey a @kube; Set-ConsulKey a 2 @kube; $key", -1)]
    [InlineData("Get-ConsulKey a @kube", 2)]
    public void Increment_is_not_lost_if_another_client_writes_the_same_value(string input, int racingWrite)
    {
        Shell.Ok("Set-ConsulKey a 1 @kube");
        onWrite = (call, number) =>
        {
            Apply(number == racingWrite ? GetOperations(call) : []);
            return null;
        };

        Assert.Equal("KeyNotChanged", Shell.Run($"{input} | Set-ConsulKey -Value 2").ErrorId);
    }

    [Fact]
    public void Denied_transaction_ends_with_the_keys_that_are_left()
    {
        onWrite = static (call, number) =>
            number == 2 ? call.AnswerAsync(409, """{"Errors":[{"OpIndex":3,"What":"Permission denied"}]}""") : null;

        ErrorRecord error = Assert.Single(Shell.Run(SetMany).Errors);

        Assert.Matches(@"(?s)denied.*Wrote 64 keys.*not written \(136 keys\): 'k65'", $"{error}");
        Assert.Equal(Enumerable.Range(65, 136).Select(static number => $"k{number}"), (string[])error.TargetObject);
        Assert.Equal(64, store.Count);
    }

    [Fact]
    public void Write_whose_response_is_lost_counts_as_written()
    {
        onWrite = (call, number) => number == 2 ? ApplyAndFailAsync(call) : null;

        Assert.Equal(200, Shell.Ok($"{SetMany} -PassThru").Output.Count);
    }

    [Fact]
    public void Keys_without_any_response_are_reported_as_unknown()
    {
        onWrite = (call, number) => number >= 2 ? ApplyAndFailAsync(call) : null;

        Assert.Matches(
            @"(?s)Wrote 64 keys.*not written \(72 keys\): 'k129'.*unknown.*\(64 keys\): 'k65'",
            $"{Assert.Single(Shell.Run(SetMany).Errors)}"
        );
    }

    [Fact]
    public async Task Stop_waits_for_the_current_transaction_and_reports_it()
    {
        using PowerShell command = Shell.Create(SetMany.Replace("200", "5000", StringComparison.Ordinal));
        var stopped = new TaskCompletionSource();
        onWrite = (call, number) => number == 2 ? StopAsync(call) : null;

        await Assert.ThrowsAsync<PipelineStoppedException>(command.InvokeAsync);
        await stopped.Task;

        Assert.Matches(
            $@"(?s)stopped. Wrote {store.Count} keys.*not written \({5000 - store.Count} ",
            Shell.Host.Screen
        );
        Assert.DoesNotMatch("unknown|hunter2", Shell.Host.Screen);

        Task StopAsync(FakeCall call)
        {
            command.BeginStop(_ => stopped.SetResult(), null);
            return AnswerAsync(call);
        }
    }

    [Fact]
    public void Error_preference_does_not_interrupt_the_writes()
    {
        Shell.Ok(SetMany);

        const string Remove = "0..200 | ForEach-Object { \"k$_\" } | Remove-ConsulKey @kube -Confirm:$false";
        Assert.Equal("KeyNotFound", Shell.Run($"{Remove} -ErrorAction Stop").ErrorId);
        Assert.Empty(store);
    }

    [Fact]
    public void Account_that_only_reads_compares_a_name_that_no_URL_can_contain()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("consulpets-");
        string file = Path.Combine(folder.FullName, "export.json");
        File.WriteAllText(file, """[{ "key": "shop/a//b", "flags": 0, "value": "eA==" }]""");
        deniesTransactions = true;

        ShellResult result = Shell.Run($"Compare-ConsulKey '{file}' @kube");

        folder.Delete(recursive: true);
        Assert.Empty(result.Errors);
        Assert.Equal("Added: shop/a//b", $"{Assert.Single(result.Output)}");
    }

    [Fact]
    public void Key_that_a_client_creates_while_a_rejected_name_is_deleted_is_written_again()
    {
        Shell.Ok("Set-ConsulKey 'a ' x -Force @kube");
        Server.On("PUT", ".*/v1/txn", call =>
        {
            JsonNode[] operations = GetOperations(call);
            if (operations.Any(static operation => $"{operation["Key"]}".EndsWith(' ')))
            {
                return call.TextAsync(400, "Invalid key in transaction: invalid key name");
            }

            if ($"{operations[0]["Verb"]}" != "get-tree")
            {
                return AnswerAsync(call);
            }

            JsonNode key = store["a "];
            if ($"{operations[^1]["Verb"]}" != "delete-tree")
            {
                return call.AnswerAsync(200, $$"""{ "Results": [{ "KV": {{key}} }] }""");
            }

            store.Clear();
            JsonNode newKey = key.DeepClone();
            newKey["Key"] = "ab";
            return call.AnswerAsync(200, $$"""{ "Results": [{ "KV": {{key}} }, { "KV": {{newKey}} }] }""");
        });

        Shell.Ok("Remove-ConsulKey 'a ' @kube -Confirm:$false");

        Assert.Equal(["ab"], store.Keys);
    }

    private static JsonNode[] GetOperations(FakeCall call) =>
        [.. JsonNode.Parse(call.Request.Body)!.AsArray().Select(static operation => operation!["KV"]!)];

    private Task TransactAsync(FakeCall call)
    {
        if (deniesTransactions)
        {
            const string Status = """
                { "kind": "Status", "status": "Failure", "reason": "Forbidden", "code": 403,
                  "message": "pods \"consul-0\" is forbidden: User \"a\" cannot update resource \"pods/proxy\"" }
                """;
            return call.AnswerAsync(403, Status);
        }

        bool isWrite = GetOperations(call).Any(static operation => $"{operation["Verb"]}" != "get");
        return (isWrite ? onWrite(call, ++writeCount) : null) ?? AnswerAsync(call);
    }

    private Task ApplyAndFailAsync(FakeCall call)
    {
        Apply(GetOperations(call));
        return call.TextAsync(500, "leadership lost while committing log");
    }

    private Task AnswerAsync(FakeCall call)
    {
        JsonObject response = Apply(GetOperations(call));
        return call.AnswerAsync(response, response.ContainsKey("Errors") ? 409 : 200);
    }

    private JsonObject Apply(JsonNode[] operations)
    {
        var errors = new JsonArray();
        var results = new JsonArray();
        foreach ((int position, JsonNode operation) in operations.Index())
        {
            string name = $"{operation["Key"]}";
            JsonNode? key = store.GetValueOrDefault(name);
            bool isRead = $"{operation["Verb"]}" == "get";
            if (isRead ? key is null : $"{operation["Index"]}" != $"{key?["ModifyIndex"] ?? 0}")
            {
                errors.Add(new { OpIndex = position, What = isRead ? "key doesn't exist" : "index is stale" });
            }
            else if (isRead)
            {
                results.Add(new JsonObject { ["KV"] = key!.DeepClone() });
            }
            else if ($"{operation["Verb"]}" == "cas")
            {
                store[name] = operation.DeepClone();
                store[name]["ModifyIndex"] = writeCount;
            }
            else
            {
                store.Remove(name);
            }
        }

        return errors.Count > 0 ? new JsonObject { ["Errors"] = errors } : new JsonObject { ["Results"] = results };
    }
}
