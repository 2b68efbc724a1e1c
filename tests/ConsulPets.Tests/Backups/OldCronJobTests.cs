using System.Management.Automation;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Backups;

/// <summary>
/// The check Backups for CronJobs whose temporary server can connect to the Vault of the service mesh.
/// </summary>
public sealed class OldCronJobTests : Operations.RevisionsTest
{
    private const string Configuration = ".*/v1/connect/ca/configuration";
    private const string Http = """ "Address":"http://vault.vault:8200" """;
    private const string WithToken = $$"""{{Http}},"Token":"hvs.secret" """;
    private const string Harm = "signing certificate";

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Server.On(
            "GET",
            "/apis/batch/v1",
            200,
            """{"resources":[{"name":"cronjobs","kind":"CronJob","namespaced":true}]}"""
        );
        Set.PutSecret("backups", "RCLONE_CONFIG_SAFE_TYPE", "s3");
        UseCA("vault", WithToken);
    }

    [Theory]
    [InlineData("0.2/backup.json")]
    [InlineData("0.3/backup.json")]
    [InlineData("0.4/upload.json")]
    [InlineData("0.5/backup.json")]
    [InlineData("0.5/upload.json")]
    [Trait(Tier.Trait, Tier.CI)]
    public void Suggested_command_ends_the_warning_and_keeps_the_settings(string recording)
    {
        AddCronJob(recording);
        string before = Schedule();

        (string Result, string Detail, string? Fix) check = Check();

        Assert.Equal("Warning", check.Result);
        Assert.Contains(Harm, check.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("hvs.secret", check.Detail, StringComparison.Ordinal);
        Assert.Empty(Shell.Ok(check.Fix!).Warnings);
        Assert.Equal(before, Schedule());
        AssertNoQuestionToConsul();
    }

    [Theory]
    [InlineData("vault", """ "Address":"HTTP://10.0.0.9","Token":"t" """, true)]
    [InlineData(
        "vault",
        $$$"""{{{Http}}},"AuthMethod":{"Type":"approle","Params":{"role_id":"r","secret_id":"s"} }""",
        true
    )]
    [InlineData(
        "vault",
        $$$"""{{{Http}}},"auth_method":{"type":"kubernetes","params":{"role":"r","jwt":"j"} }""",
        true
    )]
    [InlineData("vault", $$$"""{{{Http}}},"AuthMethod":{"Type":"aws"}""", true)]
    [InlineData("vault", $$$"""{{{Http}}},"auth_method":{"type":"kubernetes","params":{"role":"r"} }""", false)]
    [InlineData(
        "vault",
        $$$"""{{{Http}}},"AuthMethod":{"Type":"approle","Params":{"role_id_file_path":"/run/secrets/r"} }""",
        false
    )]
    [InlineData("vault", $$"""{{WithToken}},"CAFile":"" """, true)]
    [InlineData("vault", $$"""{{WithToken}},"CAFile":"/consul/vault-ca/tls.crt" """, false)]
    [InlineData("vault", """ "Address":"https://vault.vault:8200","Token":"t" """, false)]
    [InlineData("vault", """ "Address":"http://127.0.0.1:8200","Token":"t" """, false)]
    [InlineData("consul", WithToken, false)]
    [InlineData("aws-pca", "", false)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Check_warns_only_if_the_temporary_server_can_log_in_to_Vault(
        string provider,
        string settings,
        bool warns
    )
    {
        AddCronJob();
        UseCA(provider, settings);
        Assert.Equal(warns, Check().Detail.Contains(Harm, StringComparison.Ordinal));
    }

    [Fact]
    public void Check_does_not_warn_if_the_token_cannot_read_the_settings_of_the_CA()
    {
        AddCronJob();
        UseCA("consul", string.Empty);
        string usual = Check().Detail;
        Server.On("GET", Configuration, static call => call.TextAsync(403, "Permission denied"));
        Assert.Equal(usual, Check().Detail);
    }

    [Fact]
    public void Consul_is_not_asked_without_a_CronJob_that_runs_a_mesh()
    {
        AssertNoQuestionToConsul();
        AddCronJob(image: "hashicorp/consul:1.13.9");
        AssertNoQuestionToConsul();
        AddCronJob();
        Set.Cluster.Change("default", "cronjobs", "consul-backup", static job => job["spec"]!["suspend"] = true);
        AssertNoQuestionToConsul();
    }

    [Fact]
    public void CronJob_from_Git_is_not_left_as_it_is_if_it_can_harm_Vault()
    {
        AddCronJob();
        Server.On(
            "GET",
            "/apis/argoproj.io/v1alpha1",
            200,
            """{"resources":[{"name":"applications","kind":"Application","namespaced":true}]}"""
        );
        const string Application = """
            {
              "metadata": {"name":"shop","namespace":"argocd","managedFields":[{"manager":"argocd-application-controller"}]},
              "spec": {"syncPolicy":{"automated":{"selfHeal":true}},"destination":{"server":"https://kubernetes.default.svc"}},
              "status": {"resources":[{"kind":"CronJob","namespace":"default","name":"consul-backup","status":"Synced"}]}
            }
            """;
        Set.Cluster.Put("applications", JsonNode.Parse(Application)!.AsObject());

        (string Result, string Detail, string? Fix) check = Check();

        Assert.Matches($"{Harm}.*Git", check.Detail);
        Assert.Null(check.Fix);
        Assert.Equal("PetSetIsManaged", Shell.Run("Enable-ConsulBackup consul @kube -RunNow").ErrorId);
        UseCA("consul", string.Empty);
        Assert.Empty(Shell.Ok("Enable-ConsulBackup consul @kube").Warnings);
    }

    private void UseCA(string provider, string settings) =>
        Server.On("GET", Configuration, 200, $$"""{"Provider":"{{provider}}","Config":{ {{settings}} } }""");

    private void AddCronJob(string recording = "0.5/backup.json", string? image = null)
    {
        JsonNode stored = JsonNode.Parse(File.ReadAllText(Repository.PathOf("tests", "released", recording)))!;
        JsonObject job = stored["before"]!
            .AsArray()
            .Single(static item => (string?)item!["kind"] == "CronJob")!
            .DeepClone()
            .AsObject();
        job["apiVersion"] = "batch/v1";
        job["metadata"]!["namespace"] = "default";
        job["spec"]!["schedule"] = "17 * * * *";
        Containers(job).First()["image"] = image
            ?? (string?)Set.Workload["spec"]!["template"]!["spec"]!["containers"]![0]!["image"];
        Set.Cluster.Put("cronjobs", job);
    }

    private static IEnumerable<JsonNode> Containers(JsonObject job) =>
        ((string[])["initContainers", "containers"]).SelectMany(list =>
            job["spec"]!["jobTemplate"]!["spec"]!["template"]!["spec"]![list]?.AsArray() ?? []
        )!;

    private string Schedule()
    {
        JsonObject job = Set.Cluster.Find("default", "cronjobs", "consul-backup")!;
        IEnumerable<string> variables = Containers(job)
            .SelectMany(static container => container["env"]!.AsArray())
            .Where(static variable => (string?)variable!["name"] is "KEEP" or "KEEP_REMOTE" or "DESTINATION")
            .Select(static variable => $"{variable!["name"]}={variable["value"]}");
        return $"{job["spec"]!["schedule"]} {string.Join(' ', variables)}";
    }

    private (string Result, string Detail, string? Fix) Check()
    {
        PSObject check = Assert.Single(
            Shell.Ok("Test-ConsulPetSet consul @kube | Where-Object Name -eq Backups").Output
        );
        return (
            $"{check.Properties["Result"].Value}",
            (string)check.Properties["Detail"].Value,
            (string?)check.Properties["Fix"].Value
        );
    }

    private void AssertNoQuestionToConsul()
    {
        // A repeated command sends the requests of the previous run ahead, so only the second run counts.
        Assert.DoesNotContain(Harm, Check().Detail, StringComparison.Ordinal);
        int before = Server.Requests.Count;
        Check();
        Assert.DoesNotContain(Server.Requests.Skip(before), static request =>
            request.Path.EndsWith("ca/configuration", StringComparison.Ordinal)
        );
    }
}
