using System.Net;
using System.Text.Json.Nodes;

namespace ConsulPets.Cluster.Tests;

public sealed class EntryRestoreScenario
{
    private const string Server = "consul-0";
    private const string Compare =
        "$old | Compare-ConsulSnapshot | Where-Object { $_.Kind -in 'Key', 'ConfigEntry', 'Intention' }";
    private const string Restore = "Restore-ConsulSnapshot -IncludeConfigEntry -PreviousPath $folder";
    private const string Differences = $"{Compare} | Where-Object {{ $_.Name -notmatch '^bound-' }}";

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Each_kind_is_compared_and_returns_as_it_was(ClusterKind cluster)
    {
        using var mesh = new Mesh(cluster, "entries");
        Shell shell = mesh.Shell;
        string[] entries = SampleEntries.Create(variant: 1, mesh.IsModern);
        string[] paths =
        [
            .. entries
                .Select(static entry => JsonNode.Parse(entry)!)
                .Select(static entry => $"{entry["Kind"]}/{entry["Name"] ?? "mesh"}"),
        ];
        string[] names =
        [
            .. paths.Select(static path => path.Replace("mesh/mesh", "mesh").Replace("service-intentions/", "web -> ")),
        ];
        mesh.Put(entries);
        mesh.Save();
        string[] saved = [.. paths.Select(mesh.Read)];
        Assert.Empty(mesh.Changes());

        mesh.Put(SampleEntries.Create(variant: 2, mesh.IsModern));
        Assert.Equal(names.Select(static name => $"Changed {name}").Order(), mesh.Changes());
        AssertRestored();

        mesh.Delete([.. Enumerable.Reverse(paths).Select(static path => $"config/{path}")]);
        string skipped = shell.Show($"{Compare} | Restore-ConsulSnapshot -WarningAction Stop");
        Assert.All([.. names, "-IncludeConfigEntry"], name => Assert.Contains(name, skipped, StringComparison.Ordinal));
        Assert.Matches(@"What if: Create \d+ config entries", shell.Show($"{Compare} | {Restore} -WhatIf"));
        Assert.Equal(names.Select(static name => $"Removed {name}").Order(), mesh.Changes());
        AssertRestored();
        Assert.DoesNotMatch($"{SampleEntries.Secret}|PRIVATE KEY", shell.Host.Screen);

        void AssertRestored()
        {
            shell.None($"$global:changes = {Compare}; $changes | {Restore} -Verbose -WarningAction Stop");
            Assert.Equal(saved, paths.Select(mesh.Read));
            Assert.Empty(mesh.Changes());
            Assert.Matches(@"consul:\s+Same \([^(]+(Same \([^(]+)?$", shell.Show($"$changes | {Restore}"));
        }
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Other_intentions_keep_their_IDs_and_clients_win(ClusterKind cluster)
    {
        using var mesh = new Mesh(cluster, "intentions");
        Shell shell = mesh.Shell;
        var ids = "gone changed same raced"
            .Split(' ')
            .ToDictionary(static source => source, source => mesh.Intend(source, "deny"));
        mesh.Put(Defaults("a", "http"), Defaults("b", "http"));
        mesh.Api.PutConsul(Server, "kv/key", "saved");
        mesh.Save();
        mesh.Delete($"connect/intentions/{ids["gone"]}", "kv/key");
        mesh.Intend("changed", "allow", ids["changed"]);
        mesh.Intend("raced", "allow", ids["raced"]);
        ids["added"] = mesh.Intend("added", "allow");
        mesh.Put(Defaults("a", "tcp"), Defaults("b", "tcp"));
        string[] before = mesh.Changes();

        const int No = 2;
        shell.Host.Answer = No;
        shell.None($"$ConfirmPreference = 'High'; {Compare} | {Restore}; $ConfirmPreference = 'None'");
        Assert.Contains(
            "overwrite 2 config entries and 2 intentions and create 1 key and 1 intention",
            Assert.Single(shell.Host.Questions),
            StringComparison.Ordinal
        );
        mesh.Api.PutConsul(
            Server,
            "acl/policy",
            """{"Name":"look","Rules":"operator = \"read\"\nnode_prefix \"\" { policy = \"read\" }"}"""
        );
        string token =
            $"{JsonNode.Parse(mesh.Api.PutConsul(Server, "acl/token", """{"Policies":[{"Name":"look"}]}"""))!["SecretID"]}";
        shell.Set("token", new NetworkCredential(string.Empty, token).SecurePassword);
        Assert.All(["*/a", "gone*"], name =>
            Assert.Equal(
                "ConsulPermissionDenied",
                shell.Run($"{Compare} | Where-Object Name -like '{name}' | {Restore} -Token $token").ErrorId
            )
        );
        Assert.Equal(before, mesh.Changes());

        // A client writes while the user reads the comparison.
        shell.Set("client", () =>
        {
            mesh.Put(Defaults("b", "grpc"));
            mesh.Intend("raced", "allow", ids["raced"], "by a client");
        });
        ShellResult result = shell.Run(
            $"{Compare} | {Restore} 6>&1 | ForEach-Object {{ if (\"$_\" -like 'Items in*') {{ $client.Invoke() }} }}"
        );
        Assert.Equal("SnapshotEntryNotRestored", result.ErrorId);
        Assert.StartsWith(
            "Skipped 'service-defaults/b', 'raced -> db', because a client",
            $"{Assert.Single(result.Errors)}",
            StringComparison.Ordinal
        );
        Assert.Equal(["Added added -> db", "Changed raced -> db", "Changed service-defaults/b"], mesh.Changes());
        Assert.All(ids.Where(static id => id.Key != "gone"), id =>
            Assert.Equal(
                id.Key,
                mesh.Api.GetConsul(Server, $"connect/intentions/{id.Value}").At("Meta").At("owner").GetString()
            )
        );
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Protocol_goes_back_after_what_needs_it_and_the_advice_heals_a_deadlock(ClusterKind cluster)
    {
        const string Failover = """{"Kind":"service-resolver","Name":"a","Failover":{"*":{"Service":"b"}}}""";
        using var mesh = new Mesh(cluster, "protocols");
        mesh.Put(
            Defaults("a", "tcp"),
            Defaults("b", "tcp"),
            Defaults("c", "tcp"),
            Defaults("d", "tcp"),
            Failover,
            Ingress("one", "tcp", "x")
        );
        mesh.Put(Ingress("two", "tcp", "c"), Defaults("x", "tcp"));
        mesh.Put(mesh.IsModern ? [Intentions("""{"Name":"x","Action":"deny"},{"Name":"y","Action":"allow"}""")] : []);
        mesh.Save();
        mesh.Delete("config/service-resolver/a", "config/ingress-gateway/two");
        mesh.Put(
            Defaults("a", "http"),
            Defaults("b", "http"),
            Defaults("c", "http"),
            Defaults("d", "http"),
            Ingress("one", "http", "a")
        );
        mesh.Put(Ingress("two", "http", "c"), """{"Kind":"service-router","Name":"d","Routes":[]}""");
        const string Http =
            """{"Name":"x","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/"}}]},{"Name":"z","Action":"deny"}""";
        mesh.Put(mesh.IsModern ? [Intentions(Http)] : []);

        ShellResult result = mesh.Shell.Run($"{Compare} | {Restore}");
        Assert.Equal("SnapshotEntryNotRestored", result.ErrorId);
        Assert.All(result.Errors, static error => Assert.Matches("Consul rejects the write: .*protocol", $"{error}"));
        Assert.Equal(
            [
                "Added service-router/d",
                "Changed ingress-gateway/two",
                "Changed service-defaults/c",
                "Changed service-defaults/d",
            ],
            mesh.Changes().Except(["Added z -> b"])
        );

        mesh.Delete("config/service-router/d", "config/ingress-gateway/two");
        mesh.Shell.None($"{Compare} | {Restore}");
        Assert.Equal(mesh.IsModern ? "Added z -> b" : "", string.Join(',', mesh.Changes()));

        // Consul 1.8 does not know most fields of this entry.
        mesh.Shell.Set(
            "file",
            Repository.PathOf("tests", "ConsulPets.Engine.Tests", "Recorded", "consul-2.1", "proxy-defaults-grpc.snap")
        );
        mesh.Shell.None(
            $"Compare-ConsulSnapshot $file -PetSet consul @kube | Where-Object Name -like proxy-* | {Restore} -Force"
        );
        Assert.Contains("grpc", mesh.Read("proxy-defaults/global"), StringComparison.Ordinal);

        static string Intentions(string sources) =>
            $$"""{"Kind":"service-intentions","Name":"b","Sources":[{{sources}}]}""";

        static string Ingress(string name, string protocol, string service) =>
            $$"""{"Kind":"ingress-gateway","Name":"{{name}}","Listeners":[{"Port":80,"Protocol":"{{protocol}}","Services":[{"Name":"{{service}}"}]}]}""";
    }

    [Scenario(ClusterKind.Sandbox, NeedsConsul = "1.9")]
    public void Wildcard_allow_is_withheld_if_Consul_rejects_a_deny(ClusterKind cluster)
    {
        const string Db = """
            {"Kind":"service-intentions","Name":"db",
             "Sources":[{"Name":"guest","Action":"deny"},{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/"}}]}]}
            """;
        using var mesh = new Mesh(cluster, "rejected-deny");
        mesh.Put(Defaults("db", "http"), Db, Wildcard("allow"));
        mesh.Save();
        mesh.Delete("config/service-intentions/db", "config/service-defaults/db");
        mesh.Put(Wildcard("deny"));

        ShellResult result = mesh.Shell.Run($"{Compare} | Where-Object Kind -eq Intention | {Restore}");
        Assert.False(mesh.Allows("guest"));
        Assert.Contains(result.Errors, static error =>
            $"{error}".StartsWith("Skipped '* -> *'", StringComparison.Ordinal)
        );

        mesh.Shell.None($"{Compare} | {Restore}");
        Assert.Empty(mesh.Changes());
        Assert.True(IndexOf("db") < IndexOf("*"));

        long IndexOf(string name) =>
            mesh.Api.GetConsul(Server, $"config/service-intentions/{name}").At("ModifyIndex").GetInt64();

        static string Wildcard(string action) =>
            $$"""{"Kind":"service-intentions","Name":"*","Sources":[{"Name":"*","Action":"{{action}}"}]}""";
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Wildcard_allow_is_withheld_if_a_deny_is_not_selected_or_is_deleted_during_the_prompt(
        ClusterKind cluster
    )
    {
        using var mesh = new Mesh(cluster, "missing-deny");
        (string allow, string deny) = (mesh.Intend("*", "allow"), mesh.Intend("guest", "deny"));
        mesh.Save();
        mesh.Delete($"connect/intentions/{allow}");
        using Shell client = mesh.OpenShell();
        mesh.Shell.Host.OnQuestion = () =>
            client.Ok($"Invoke-ConsulApi connect/intentions/{deny} consul @kube -Method Delete");
        const string OnlyAllow = $"{Compare} | Where-Object Name -eq '* -> db' | {Restore}";

        Assert.Equal("SnapshotEntryNotRestored", mesh.Shell.Run($"{OnlyAllow} -Confirm").ErrorId);
        Assert.Contains("Withheld (1 intention)", mesh.Shell.Show($"{OnlyAllow} -WhatIf"), StringComparison.Ordinal);
        Assert.Contains(
            "'guest -> db'",
            $"{Assert.Single(mesh.Shell.Run($"{OnlyAllow} -Force").Errors)}",
            StringComparison.Ordinal
        );
        Assert.False(mesh.Allows("guest"));

        mesh.Shell.None($"{Compare} | {Restore}");
        Assert.Equal((false, true), (mesh.Allows("guest"), mesh.Allows("web")));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Wildcard_allow_returns_alone_if_the_default_policy_allows_the_traffic_already(ClusterKind cluster)
    {
        using var mesh = new Mesh(cluster, "default-allow", hasAcls: false);
        string[] ids = [mesh.Intend("*", "allow"), mesh.Intend("guest", "deny")];
        mesh.Save();
        mesh.Delete([.. ids.Select(static id => $"connect/intentions/{id}")]);
        Assert.True(mesh.Allows("guest"));

        mesh.Shell.None($"{Compare} | Where-Object Name -eq '* -> db' | {Restore}");
        Assert.Equal(["Removed guest -> db"], mesh.Changes());
    }

    private static string Defaults(string service, string protocol) =>
        $$"""{"Kind":"service-defaults","Name":"{{service}}","Protocol":"{{protocol}}"}""";

    /// <summary>One server.</summary>
    private sealed class Mesh : IDisposable
    {
        private readonly TestNamespace ns;

        public Mesh(ClusterKind cluster, string name, bool hasAcls = true)
        {
            ns = new TestNamespace(cluster, name);
            Shell = ns.OperatorShell();
            Shell.Bootstrap("consul", $"-Acl:${hasAcls} -Replicas 1 {ShortTimers}");
            Shell.Set("folder", ns.Folder);
            IsModern =
                Version.Parse($"{Api.GetConsul(Server, "agent/self").At("Config").At("Version")}")
                >= new Version(1, 19);
        }

        public Shell Shell { get; }

        public ClusterApi Api => ns.Api;

        public bool IsModern { get; }

        public Shell OpenShell() => ns.OperatorShell();

        public bool Allows(string source) =>
            Api.GetConsul(Server, $"connect/intentions/check?source={source}&destination=db")
                .At("Allowed")
                .GetBoolean();

        public void Save() => Shell.Set("old", Shell.One("Save-ConsulSnapshot consul $folder @kube"));

        public string[] Changes() =>
            [
                .. Shell
                    .Ok(Differences)
                    .Output.Select(static item => $"{item.Text("Change")} {item.Text("Name")}")
                    .Order(),
            ];

        public void Put(params string[] entries) =>
            Array.ForEach(entries, entry => Api.PutConsul(Server, "config", entry));

        public void Delete(params string[] paths) =>
            Array.ForEach(paths, path => Shell.Ok($"Invoke-ConsulApi '{path}' consul @kube -Method Delete"));

        /// <summary>Returns a config entry without the fields that Consul computes.</summary>
        public string Read(string path)
        {
            JsonObject entry = JsonObject.Create(Api.GetConsul(Server, $"config/{path}"))!;
            Array.ForEach(["CreateIndex", "ModifyIndex", "Hash", "Status"], field => entry.Remove(field));
            return entry.ToJsonString();
        }

        /// <summary>Writes an intention with the destination db, and returns its ID.</summary>
        public string Intend(string source, string action, string? id = null, string description = "")
        {
            string body = $$$"""
                {"SourceName":"{{{source}}}","DestinationName":"db","SourceType":"consul","Action":"{{{action}}}","Description":"{{{description}}}",
                 "Meta":{"owner":"{{{source}}}"}}
                """;
            string answer = id is null
                ? Api.PostConsul(Server, "connect/intentions", body)
                : Api.PutConsul(Server, $"connect/intentions/{id}", body);
            return $"{JsonNode.Parse(answer)!["ID"]}";
        }

        public void Dispose()
        {
            Shell.Dispose();
            ns.Dispose();
        }
    }
}
