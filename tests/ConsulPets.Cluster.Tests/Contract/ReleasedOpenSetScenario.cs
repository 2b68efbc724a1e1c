namespace ConsulPets.Cluster.Tests;

/// <summary>
/// The commands of today continue with what earlier versions stored: sets without security, and files.
/// </summary>
public sealed class ReleasedOpenSetScenario
{
    [SandboxTheory]
    [MemberData(nameof(StoredSituation.Versions), MemberType = typeof(StoredSituation))]
    [Trait(Tier.Trait, Tier.CI)]
    public void Interrupted_resize_removes_the_servers_from_gossip(string version)
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "released");
        using Shell shell = ns.Shell();
        var stored = new StoredSituation(version, "shrink");
        stored.Load(ns);

        shell.Ok($"{stored.Command} @kube");
        Assert.Equal(
            ["consul-0", "consul-1", "consul-2"],
            shell
                .Ok("Get-ConsulMember -PetSet consul @kube")
                .Output.Select(static member => member.Text("Name"))
                .Order()
        );
    }

    [SandboxTheory]
    [MemberData(nameof(StoredSituation.Versions), MemberType = typeof(StoredSituation))]
    [Trait(Tier.Trait, Tier.CI)]
    public void Set_with_a_changed_configuration_is_created_again_without_a_change_and_grows(string version)
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "released");
        using Shell shell = ns.Shell();
        using Shell reader = ns.NewShell(
            ns.KubeConfigOf("earlier-reader", new ClusterRoleFile("tests", "released", version, "reader.yaml"))
        );
        new StoredSituation(version, "server-config").Load(ns);
        Dictionary<string, string> before = ns.Api.PodUids();
        shell.WaitUntilStable();
        Assert.Empty(
            reader
                .Ok("Test-ConsulPetSet consul @kube | Where-Object Result -in Failed, Unknown")
                .Output.Select(static check => check.Text("Detail"))
        );

        SetMode.UseModuleDefault(shell);
        shell.Ok("New-ConsulPetSet consul @kube");
        shell.Ok("Resize-ConsulPetSet consul 4 -Force @kube");
        Assert.Empty(ns.ReplacedPods(before));
    }

    [SandboxTheory]
    [MemberData(nameof(StoredSituation.Versions), MemberType = typeof(StoredSituation))]
    [Trait(Tier.Trait, Tier.CI)]
    public void Exported_files_and_snapshots_create_the_set_again(string version)
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "released");
        using Shell shell = ns.Shell();
        string folder = Repository.PathOf("tests", "released", version);

        shell.Ok($"New-ConsulPetSet -Manifest '{folder}/export.yaml' -Image $image -Wait @kube");
        if (File.Exists($"{folder}/snapshot.snap"))
        {
            shell.Ok($"Restore-ConsulSnapshot '{folder}/snapshot.snap' -PetSet consul @kube");
            Assert.Equal(["app/name"], ns.Api.Keys("consul-0", "app"));
        }
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Scheduled_backups_continue(ClusterKind cluster) =>
        Assert.All(((IEnumerable<string>)StoredSituation.Versions).Except(["0.1"]), version =>
            ContinueBackups(cluster, version)
        );

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsS3 = true)]
    public void Uploads_continue(ClusterKind cluster) =>
        Assert.All(((IEnumerable<string>)StoredSituation.Versions).Except(["0.1", "0.2", "0.3"]), version =>
            ContinueUploads(cluster, version)
        );

    private static void ContinueUploads(ClusterKind cluster, string version)
    {
        using var store = new ObjectStore();
        using var ns = new TestNamespace(cluster, "released");
        using Shell shell = ns.OperatorShell();
        store.Start(ns);
        new StoredSituation(version, "upload").Load(ns);
        ns.Api.Delete("secrets", "backups");
        store.CreateSecret(ns, "backups");
        shell.WaitUntilStable();
        RunUnchanged(ns, shell);
        Assert.Single(shell.Ok("Get-ConsulBackup consul @kube -Destination safe:consul").Output);

        string name = shell.One("Enable-ConsulBackup consul @kube -RunNow").Text("Name");

        Assert.Equal(name, shell.Ok("Get-ConsulBackup consul @kube -Destination safe:consul").Output[0].Text("Name"));
    }

    private static void ContinueBackups(ClusterKind cluster, string version)
    {
        using var ns = new TestNamespace(cluster, "released");
        using Shell shell = ns.OperatorShell();
        new StoredSituation(version, "backup").Load(ns);
        shell.WaitUntilStable();
        RunUnchanged(ns, shell);
        Assert.Equal("True", shell.One("Enable-ConsulBackup consul @kube -RunNow").Text("IsTested"));
        Assert.NotEmpty(shell.Ok("Get-ConsulBackup consul @kube").Output);
    }

    // As "kubectl create job --from" does, so the CronJob stays as the release wrote it. The recordings have no volume
    // claims.
    private static void RunUnchanged(TestNamespace ns, Shell shell)
    {
        ns.Api.Create(
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: { name: consul-backup, labels: { app.kubernetes.io/managed-by: consulpets } }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
            """
        );
        string spec = ns.Api.Get("cronjobs", "consul-backup").At("spec.jobTemplate.spec").GetRawText();

        // The address of the servers has the namespace of the recording.
        spec = spec.Replace(spec.Split("http://consul.")[1].Split('.')[0], ns.Name, StringComparison.Ordinal);
        ns.Api.Create(
            $$"""{ "apiVersion": "batch/v1", "kind": "Job", "metadata": { "name": "consul-backup-1" }, "spec": {{spec}} }"""
        );
        Wait.Until(
            () => ns.Api.Get("jobs", "consul-backup-1").At("status").TryGetProperty("succeeded", out _),
            "the Job does not succeed"
        );

        Assert.Equal(
            "Passed",
            shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Backups").Text("Result")
        );
        Assert.Equal("True", shell.One("Get-ConsulBackup consul @kube -FromVolume").Text("IsTested"));
    }
}
