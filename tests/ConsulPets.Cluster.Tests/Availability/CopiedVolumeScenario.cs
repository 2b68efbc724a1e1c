namespace ConsulPets.Cluster.Tests;

/// <summary>A set that runs on a copy of a volume leaves the client agents to the original.</summary>
public sealed class CopiedVolumeScenario
{
    private const string Suspend = "Suspend-ConsulPetSet consul @kube";
    private const string Resume = "Resume-ConsulPetSet consul @kube";
    private const string OneServer = $"-Replicas 1 {ShortTimers}";
    private const string Adopt = "New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi -AdoptVolumes -Wait";
    private const string Claim = "data-consul-0";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Adopted_copy_names_the_agent_and_the_original_gets_it_back(ClusterKind cluster)
    {
        using var original = new TestNamespace(cluster, "original");
        using var copy = new TestNamespace(cluster, "copy");
        using Shell originalShell = original.OperatorShell();
        using Shell shell = copy.OperatorShell();
        Witness witness = CreateSuspendedSet(original, originalShell, OneServer);
        CreateClaim(copy);
        CopyFiles(original, copy);

        AssertOnlyNamed(witness, copy, shell.Ok($"{Adopt} {OneServer}"));
        shell.Ok(Suspend);
        AssertOnlyNamed(witness, copy, shell.Ok(Resume));

        Assert.Empty(originalShell.Ok(Resume).Warnings);
        witness.AssertWorks();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Copy_into_the_volume_of_another_set_gets_the_agent_only_from_the_user(ClusterKind cluster)
    {
        using var original = new TestNamespace(cluster, "original");
        using var copy = new TestNamespace(cluster, "copy");
        using Shell originalShell = original.OperatorShell();
        using Shell shell = copy.OperatorShell();
        Witness witness = CreateSuspendedSet(original, originalShell, OneServer);
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("consul", OneServer);
        shell.Ok(Suspend);
        CopyFiles(original, copy);

        string warning = AssertOnlyNamed(witness, copy, shell.Ok(Resume));

        shell.Ok(warning[warning.IndexOf("Invoke-ConsulApi", StringComparison.Ordinal)..]);
        witness.AssertWorks("the suggested command");
        shell.Ok(Suspend);
        Assert.Empty(shell.Ok(Resume).Warnings);
        witness.AssertWorks();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Copy_of_a_server_that_did_not_leave_does_not_join_by_itself(ClusterKind cluster)
    {
        const string Parameters = $"-Replicas 1 {ShortTimersWithoutLeaving}";
        using var original = new TestNamespace(cluster, "original");
        using var copy = new TestNamespace(cluster, "copy");
        using Shell originalShell = original.OperatorShell();
        using Shell shell = copy.OperatorShell();
        Witness witness = CreateSuspendedSet(original, originalShell, Parameters);
        CreateClaim(copy);
        CopyFiles(original, copy);

        AssertOnlyNamed(witness, copy, shell.Ok($"{Adopt} {Parameters}"));

        shell.Ok(Suspend);
        copy.Api.Delete("persistentvolumeclaims", Claim);
        Wait.Until(() => copy.Api.Names("persistentvolumeclaims").Length == 0, "the claim remains");
        CreateClaim(copy);
        CopyFiles(original, copy);
        AssertOnlyNamed(witness, copy, shell.Ok(Resume));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Repair_of_a_copy_only_names_the_agent(ClusterKind cluster)
    {
        using var original = new TestNamespace(cluster, "original");
        using var copy = new TestNamespace(cluster, "copy");
        using var folder = new SavedData();
        using Shell originalShell = original.OperatorShell();
        using Shell shell = copy.OperatorShell();
        Witness witness = CreateSuspendedSet(original, originalShell, ShortTimersWithoutLeaving);
        CreateClaim(copy);
        CopyFiles(original, copy);
        shell.Ok($"{Adopt}:$false {ShortTimersWithoutLeaving}");
        shell.WaitUntilRepairIsSuggested();

        AssertOnlyNamed(witness, copy, shell.Ok($"Repair-ConsulQuorum consul @kube -Path '{folder.Path}'"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Original_without_a_record_of_its_agents_gets_them_back(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "unrecorded");
        using Shell shell = ns.OperatorShell();
        Witness witness = CreateSuspendedSet(ns, shell, OneServer);
        ns.Api.Patch("persistentvolumeclaims", Claim, """{"metadata":{"annotations":{"consulpets.io/agents":null}}}""");

        Assert.Empty(shell.Ok(Resume).Warnings);

        witness.AssertWorks();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Copy_beside_the_running_original_does_not_call_the_agent_lost(ClusterKind cluster)
    {
        using var original = new TestNamespace(cluster, "original");
        using var copy = new TestNamespace(cluster, "copy");
        using Shell originalShell = original.OperatorShell();
        using Shell shell = copy.OperatorShell();
        Witness witness = CreateSuspendedSet(original, originalShell, OneServer);
        CreateClaim(copy);
        CopyFiles(original, copy);
        originalShell.Ok(Resume);

        string screen = shell.Show($"{Adopt} {OneServer}");

        Assert.DoesNotContain(witness.Name, screen, StringComparison.Ordinal);
        Assert.Equal(1, copy.Api.GetConsul("consul-0", "agent/members").GetArrayLength());
        witness.AssertWorks();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Adoption_keeps_the_gossip_history_of_servers_without_retry_join(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "history");
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        CreateClaim(ns);
        new Kubectl(ns).Run("create secret generic settings");
        shell.Set("manifest", ns.Fixture("only-server.yaml"));
        ns.Api.Create(ns.Fixture("only-server.yaml"));
        shell.WaitUntilStable();

        Assert.DoesNotContain("leave", AdoptAndReadHistory("retry_join = []"));
        Assert.Contains("leave", AdoptAndReadHistory("""retry_join = [\"127.0.0.1\"]"""));

        string[] AdoptAndReadHistory(string setting)
        {
            shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
            ns.Api.Patch("secrets", "settings", $$$"""{"stringData":{"SETTINGS":"{{{setting}}}"}}""");
            shell.Ok("New-ConsulPetSet consul @kube -Manifest $manifest -AdoptVolumes -Wait");
            return ns.Api.Run("consul-0", "cat", "/consul/data/serf/local.snapshot").Split('\n');
        }
    }

    private static Witness CreateSuspendedSet(TestNamespace ns, Shell shell, string parameters)
    {
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("consul", parameters);
        var witness = new Witness(ns);
        shell.Ok(Suspend);
        return witness;
    }

    // Returns the warning.
    private static string AssertOnlyNamed(Witness witness, TestNamespace copy, ShellResult result)
    {
        string members = copy.Api.GetConsul("consul-0", "agent/members").GetRawText();
        Assert.DoesNotContain(witness.Name, members, StringComparison.Ordinal);
        return Assert.Single(result.Warnings, warning => warning.Contains(witness.Name, StringComparison.Ordinal));
    }

    private static void CreateClaim(TestNamespace ns)
    {
        ns.Api.Create(
            $$"""
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: { name: {{Claim}} }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
            """
        );
        Wait.Until(
            () => ns.Api.Get("persistentvolumeclaims", Claim).At("status.phase").GetString() == "Bound",
            "the claim gets no volume"
        );
    }

    // The files get new times, so that their age does not reveal the copy.
    private static void CopyFiles(TestNamespace source, TestNamespace target)
    {
        const string Script = """
            from=/proc/$(pgrep -o -x kubelet)/root$0 to=/proc/$(pgrep -o -x kubelet)/root$1
            find "$to" -mindepth 1 -delete
            cp -r --preserve=mode,ownership "$from/." "$to"
            """;
        AdminProgram.Start("sh", ["-ec", Script, GetFolder(source), GetFolder(target)]);
    }

    private static string GetFolder(TestNamespace ns)
    {
        string volume = ns.Api.Get("persistentvolumeclaims", Claim).At("spec.volumeName").GetString()!;
        return ns.Api.Get("persistentvolumes", volume).At("spec.hostPath.path").GetString()!;
    }
}
