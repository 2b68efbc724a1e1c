namespace ConsulPets.Cluster.Tests;

/// <summary>Changes that give servers new volumes or other data, and lose nothing.</summary>
public sealed class NoLossScenario
{
    private const string RecordName = "consulpets.io/data-identity";

    internal static readonly string WithMesh = SetMesh("$true");
    internal static readonly string WithoutMesh = SetMesh("$false");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Maintenance_is_no_loss(ClusterKind cluster) => AssertMaintenanceIsNoLoss(cluster, WithMesh);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Maintenance_without_a_mesh_is_no_loss(ClusterKind cluster) =>
        AssertMaintenanceIsNoLoss(cluster, WithoutMesh);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Slow_first_start_is_no_loss(ClusterKind cluster) => AssertLateStartIsNoLoss(cluster, "pods");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void First_claims_within_minutes_are_no_loss(ClusterKind cluster) =>
        AssertLateStartIsNoLoss(cluster, "persistentvolumeclaims");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Export_in_another_namespace_is_no_loss_even_with_the_record_of_the_original(ClusterKind cluster)
    {
        using var original = new TestNamespace(cluster, "original");
        using var elsewhere = new TestNamespace(cluster, "elsewhere");
        using Shell shell = original.OperatorShell();
        using Shell copy = elsewhere.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("consul", $"-Replicas 1 {WithMesh}");
        string record = ReadRecord(original);

        new Kubectl(elsewhere).Run("apply -f -", $"{shell.One("Export-ConsulPetSet consul @kube -IncludeSecret")}");
        copy.WaitUntilStable();
        copy.AssertNoLoss();

        // 'kubectl get --output yaml' copies the record.
        new Kubectl(elsewhere).Run(["annotate", "statefulset", "consul", $"{RecordName}={record}"]);
        copy.AssertNoLoss();

        copy.Ok("Set-ConsulKey precious kept @kube");
        Assert.NotEqual(record, ReadRecord(elsewhere));
        copy.AssertNoLoss();

        static string ReadRecord(TestNamespace ns) =>
            ns.Api.Get("statefulsets", "consul").At("metadata.annotations").GetProperty(RecordName).GetString()!;
    }

    /// <summary>Waits until a new claim can no longer be one of the first claims of the set.</summary>
    internal static void WaitUntilFirstClaimsAreDue(TestNamespace ns, string set = "consul") =>
        WaitForAge(ns, set, TimeSpan.FromSeconds(305));

    /// <summary>Creates the quota 'none', which rejects each object of a resource.</summary>
    private static void Forbid(TestNamespace ns, string resource)
    {
        string limit = $"{{ hard: {{ {resource}: '0' }} }}";
        ns.Api.Create($"apiVersion: v1\nkind: ResourceQuota\nmetadata: {{ name: none }}\nspec: {limit}");
        Wait.Until(
            () => ns.Api.Get("resourcequotas", "none").At("status").TryGetProperty("hard", out _),
            "the quota is not in effect"
        );
    }

    private static void AssertLateStartIsNoLoss(ClusterKind cluster, string limitedResource)
    {
        using var ns = new TestNamespace(cluster, "slowfirst");
        using Shell shell = ns.OperatorShell();
        var manifest = new Diagnostics.PlainSet();
        Forbid(ns, limitedResource);
        ns.Api.Create(manifest.ServiceManifest);
        ns.Api.Create(manifest.StatefulSet(ns.Cluster.ConsulImage));
        WaitForAge(ns, "consul", TimeSpan.FromSeconds(35));

        ns.Api.Delete("resourcequotas", "none");
        shell.WaitUntilStable();

        shell.AssertNoLoss();
    }

    private static void WaitForAge(TestNamespace ns, string set, TimeSpan age)
    {
        DateTimeOffset created = ns.Api.Get("statefulsets", set).At("metadata.creationTimestamp").GetDateTimeOffset();
        Assert.True(Wait.IsTrueWithin(age * 2, () => DateTimeOffset.UtcNow - created > age), "the set does not age");
    }

    private static string SetMesh(string enabled) =>
        ShortTimersWithoutLeaving.Replace(
            "ports =",
            $"connect = @{{ enabled = {enabled} }}; ports =",
            StringComparison.Ordinal
        );

    private static void AssertMaintenanceIsNoLoss(ClusterKind cluster, string parameters)
    {
        const string Backup = "Enable-ConsulBackup consul @kube -StorageSize 1Gi -RunNow";
        using var ns = new TestNamespace(cluster, "noloss");
        using Shell shell = ns.OperatorShell();
        using var folder = new SavedData();
        shell.Bootstrap("consul", parameters);
        shell.Ok("Set-ConsulKey precious kept @kube");
        shell.Ok($"$global:backup = {Backup}");

        AssertNoLossAfter("Reset-ConsulPet consul-0, consul-1, consul-2 @kube");
        AssertNoLossAfter($"$backup | Restore-ConsulSnapshot -PreviousPath '{folder.Path}'");
        AssertNoLossAfter("Suspend-ConsulPetSet consul @kube; Resume-ConsulPetSet consul @kube");

        ns.LoseVolumes("consul-1", "consul-2");
        shell.WaitUntilRepairIsSuggested();
        AssertNoLossAfter($"Repair-ConsulQuorum consul @kube -Path '{folder.Path}'");

        shell.Ok("Remove-ConsulPetSet consul @kube -PurgeVolumes");
        shell.Bootstrap("consul", parameters);
        shell.AssertNoLoss();

        void AssertNoLossAfter(string command)
        {
            shell.Ok(command);
            Assert.Equal("kept", shell.One("Get-ConsulKey precious @kube").Text("Value"));
            shell.AssertNoLoss();
            Assert.Equal("False", shell.One(Backup).Text("IsAfterLoss"));
            shell.AssertNoLoss();
        }
    }
}
