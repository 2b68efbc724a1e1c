namespace ConsulPets.Tests.Manifests;

/// <summary>Manifests as people and tools write them.</summary>
public sealed class ManifestFormTests : FakeShellTest
{
    private const string Service = """{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "ü"}}""";
    private const string Budget =
        "apiVersion: policy/v1beta1\nkind: PodDisruptionBudget\nmetadata: {name: a}\nspec:\n  selector: ";
    private const string Servers = """
        apiVersion: apps/v1beta1
        kind: StatefulSet
        metadata: {name: old}
        spec:
          revisionHistoryLimit: &zero 0
          template:
            metadata: {labels: {app: old}}
            spec:
              terminationGracePeriodSeconds: *zero
              volumes: [{name: config, configMap: {name: config}}]
              containers:
              - name: consul
                image: hashicorp/consul:1.8.7
                volumeMounts: [{name: config, mountPath: /etc/consul}]
                args: [agent, -server]
        """;

    [Theory]
    [InlineData(Service + "\n" + Service + Service, "v1 Service,v1 Service,v1 Service")]
    [InlineData(
        """{"apiVersion": "v1", "kind": "ServiceList", "items": [{"metadata": {"name": "a"}}]}""",
        "v1 Service"
    )]
    [InlineData(
        "apiVersion: v1\nkind: List\nitems:\n- apiVersion: v1\n  kind: SecretList\n  items:\n"
            + "  - metadata:\n      name: a",
        "v1 Secret"
    )]
    [InlineData("apiVersion: a.example/v1\nkind: AllowList\nmetadata: {name: a}", "a.example/v1 AllowList")]
    [InlineData("apiVersion: v1\nkind: Secret\nstatus: {a: &name a}\nmetadata: {name: *name}", "v1 Secret")]
    [InlineData(Budget + "{matchLabels: {app: old}}", "policy/v1 PodDisruptionBudget")]
    [InlineData(Budget + "{}", "policy/v1beta1 PodDisruptionBudget Noted")]
    [InlineData(
        "apiVersion: rbac.authorization.k8s.io/v1beta1\nkind: Role\nmetadata: {name: a}",
        "rbac.authorization.k8s.io/v1 Role"
    )]
    [InlineData(
        "apiVersion: extensions/v1beta1\nkind: Ingress\nmetadata: {name: a}",
        "extensions/v1beta1 Ingress Noted"
    )]
    [InlineData(
        "apiVersion: apps/v1beta1\nkind: Deployment\nmetadata: {name: a}\nspec: {template: {metadata: "
            + "{labels: {a: b}}}}",
        "apps/v1 Deployment"
    )]
    public void Objects_are_read_as_in_kubectl(string text, string expected)
    {
        Shell.Set("text", text);
        ShellResult result = Shell.Ok(
            """($text | ConvertFrom-PetSetManifest).ForEach{ "$($_.ApiVersion) $($_.Kind)$($_.Notes ? ' Noted' : '')" } -join ','"""
        );
        Assert.Equal(expected, $"{result.Output[0]}");
    }

    [Theory]
    [InlineData("args: [agent, -bootstrap-expect=1]")]
    [InlineData("env: [{name: CONSUL_LOCAL_CONFIG, value: '{\"server\": true}'}]")]
    [InlineData("env: [{name: CONSUL_AGENT_MODE, value: server}]")]
    [InlineData(
        "args: [agent, -config-dir=/etc/consul]\n---\napiVersion: v1\nkind: ConfigMap\n"
            + "metadata: {name: config}\ndata: {a.hcl: server = true}"
    )]
    public void Servers_are_corrected_without_changing_other_uses_of_an_anchor(string sign)
    {
        Shell.Set("text", Servers.Replace("args: [agent, -server]", sign, StringComparison.Ordinal));
        Shell.Ok("$text | ConvertFrom-PetSetManifest | New-ConsulPetSet @kube -WhatIf");
        Assert.Contains(
            "StatefulSet old (1 server, hashicorp/consul:1.8.7)",
            Shell.Host.Screen,
            StringComparison.Ordinal
        );
        Assert.Matches(
            "(?s)Limit: &zero 0.*Seconds: 30",
            $"{Shell.Ok("$text | ConvertFrom-PetSetManifest -AsYaml").Output[0]}"
        );
    }

    [Theory]
    [InlineData("StatefulSet", "Statefulset", "'StatefulSet'")]
    [InlineData("StatefulSet", "StatefullSet", "'StatefulSet'")]
    [InlineData("-server", "–server", "'–server'")]
    [InlineData("-server", "“-server”", "'“-server'")]
    [InlineData("agent, -server", "sh, -c, consul agent -server —ui", "'—ui'")]
    [InlineData("  template", "\u00a0\u00a0template", "no-break space")]
    [InlineData("kind: ", "kind:\u00a0", "line 2, column 1: ")]
    public void Near_miss_is_named(string right, string wrong, string cause)
    {
        Shell.Set("text", Servers.Replace(right, wrong, StringComparison.Ordinal));
        ShellResult result = Shell.Run("New-ConsulPetSet -Manifest $text @kube -WhatIf");
        Assert.Equal("ManifestInvalid", result.ErrorId);
        Assert.Contains(cause, $"{result.Errors[0]}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("v1", "v1beta1")]
    [InlineData("v1beta1", "v1")]
    public void Budget_gets_the_version_of_the_cluster(string served, string missing)
    {
        Server.On(
            "GET",
            $"/apis/policy/{served}",
            200,
            """{"resources":[{"name":"poddisruptionbudgets","kind":"PodDisruptionBudget","namespaced":true}]}"""
        );
        Server.On("GET", $"/apis/policy/{missing}", 404, "{}");
        Shell.Set("text", Servers + "\n---\n" + Budget + "{matchLabels: {app: old}}");
        Shell.Ok("New-ConsulPetSet -Manifest $text @kube -WhatIf");
        Assert.Contains(Server.Requests, request =>
            request.Body?.Contains($"\"policy/{served}\"", StringComparison.Ordinal) == true
        );
    }

    [Theory]
    [InlineData("kustomization.yaml")]
    [InlineData("Kustomization")]
    public void Kustomization_selects_files_or_is_refused(string name)
    {
        string folder = Directory.CreateDirectory(Path.Combine(Server.Folder, "base")).FullName;
        Shell.Set("folder", folder);
        File.WriteAllText(Path.Combine(folder, "servers.yml"), Servers);
        File.WriteAllText(Path.Combine(folder, "unused.json"), Service);
        File.WriteAllText(Path.Combine(folder, name), "resources: [servers.yml]");
        Assert.Single(Shell.Ok("[IO.DirectoryInfo]$folder | ConvertFrom-PetSetManifest").Output);
        foreach (string text in (string[])["resources: [servers.yml]\nnamePrefix: east-", "resources: [../base]"])
        {
            File.WriteAllText(Path.Combine(folder, name), text);
            ShellResult result = Shell.Run("New-ConsulPetSet -Manifest $folder @kube -WhatIf");
            Assert.Equal("ManifestNotRendered", result.ErrorId);
            Assert.Contains(
                "kubectl kustomize",
                result.Errors[0].ErrorDetails.RecommendedAction,
                StringComparison.Ordinal
            );
        }
    }
}
