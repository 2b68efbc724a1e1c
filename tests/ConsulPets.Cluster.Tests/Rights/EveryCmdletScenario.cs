using System.Collections.Concurrent;
using System.Diagnostics;
using System.Management.Automation;
using System.Net;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Runs every cmdlet on secured sets with the two ClusterRoles of module/rights, and compares the rights that the
/// cmdlets use with the roles. With CONSULPETS_WRITE_RIGHTS, it writes the used rights into the roles. The namespaces
/// are strict, each Pod gets a sidecar, and all requests pass through nginx.
/// </summary>
public sealed partial class EveryCmdletScenario(ITestOutputHelper output)
{
    private const string Servers = $"-Secure {ShortTimersWithWan} {StrictNamespace.ServerResources}";

    // Rights for other clusters.
    private static readonly Right[] ReaderOnOtherClusters =
    [
        // Kubernetes 1.21 and later, and before 1.21
        new("discovery.k8s.io", "endpointslices", "list"),
        new(string.Empty, "endpoints", "get"),
        // Kubernetes 1.35 and later (kubernetes/kubernetes#134577), and clusters without WebSockets, which expect a
        // POST request
        new(string.Empty, "pods/portforward", "create"),
        // Sets whose volumes can be full, also those of other tests with -AllNamespaces
        new("storage.k8s.io", "storageclasses", "list"),
        // Sets that are not healthy
        new("networking.k8s.io", "networkpolicies", "list"),
        // The commands "kubectl describe" that findings suggest
        new("networking.k8s.io", "networkpolicies", "get"),
        new(string.Empty, "nodes", "get"),
        new(string.Empty, "persistentvolumeclaims", "get"),
        new(string.Empty, "pods", "get"),
        // Compare-ConsulPetSet, for a deleted object, and for the other objects of HashiCorp's chart
        new(string.Empty, "serviceaccounts", "get"),
        new(string.Empty, "services", "get"),
        new("admissionregistration.k8s.io", "mutatingwebhookconfigurations", "get"),
        new("admissionregistration.k8s.io", "validatingwebhookconfigurations", "get"),
        new("apiextensions.k8s.io", "customresourcedefinitions", "get"),
        new("apps", "deployments", "get"),
        new("batch", "cronjobs", "get"),
        new("batch", "jobs", "get"),
        new("networking.k8s.io", "ingresses", "get"),
        new("policy", "poddisruptionbudgets", "get"),
        new("rbac.authorization.k8s.io", "clusterrolebindings", "get"),
        new("rbac.authorization.k8s.io", "clusterroles", "get"),
        new("rbac.authorization.k8s.io", "rolebindings", "get"),
        new("rbac.authorization.k8s.io", "roles", "get"),
        // HashiCorp's chart, if its injector has not synced a resource yet
        new("coordination.k8s.io", "leases", "get"),
        // Clusters with Argo CD or Flux
        new("argoproj.io", "applications", "list"),
        new("helm.toolkit.fluxcd.io", "helmreleases", "get"),
        new("kustomize.toolkit.fluxcd.io", "kustomizations", "get"),
    ];

    private static readonly Right[] OperatorOnOtherClusters =
    [
        .. ReaderOnOtherClusters,
        new(string.Empty, "pods/exec", "create"),
        // Sets of a Helm release
        new(string.Empty, "secrets", "list"),
        new("networking.k8s.io", "ingresses", "list"),
        // Only for a set with a topology spread.
        new(string.Empty, "persistentvolumes", "get"),
    ];

    // For a run with a firewall between the API server and the Pods. See tests/cluster/README.md.
    private static readonly bool HasNoSession =
        Environment.GetEnvironmentVariable("CONSULPETS_TEST_NO_SESSION") is { Length: > 0 };

    private readonly ConcurrentBag<string> used = [];
    private string via = string.Empty;

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsS3 = true, NeedsNginx = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Every_cmdlet_works_on_secured_sets_and_needs_exactly_the_rights_of_the_roles(ClusterKind cluster)
    {
        via = cluster == ClusterKind.Real && !HasNoSession ? "PortForward" : "ApiProxy";
        using var recorder = new RightsRecorder();
        using var ns = new TestNamespace(cluster, "every");
        using var roles = new AppliedRoles(ns);
        using var daemons = new TestNamespace(cluster, "daemons");
        using var nginx = new Nginx(ns.Cluster);
        Parallel.Invoke(() => UseStrictly(ns, UseStatefulSet), () => UseStrictly(daemons, UseDaemonSet));
        nginx.AssertRequestsAreSmall();

        // The commands for releases need the rights of Helm, which depend on the chart. See ReleaseUpgradeScenario.
        IEnumerable<string> cmdlets = Cmdlets(File.ReadAllText(Repository.Manifest))
            .Except(["Update-ConsulRelease", "Undo-ConsulRelease"]);
        Assert.Equal(cmdlets.Order(), used.Distinct().Order());
        ns.AssertNoSecretLeaked();
        Compare(ClusterRoleFile.Operator, recorder.GetUsedRights(roles.TokenOf("operator")), OperatorOnOtherClusters);

        // With -AllNamespaces, the reader also asks for the Secrets of other tests, in vain. The check 'Disk' is
        // skipped without pods/exec.
        IEnumerable<Right> reader = recorder
            .GetUsedRights(roles.TokenOf("reader"))
            .Except([new(string.Empty, "secrets", "get"), new(string.Empty, "pods/exec", "get")]);
        Compare(ClusterRoleFile.Reader, reader, ReaderOnOtherClusters);

        void UseStrictly(TestNamespace target, Action<TestNamespace, Shell, Shell> use)
        {
            target.MakeStrict(servers: 3, hasSidecars: true);
            using var sidecars = new SidecarInjector(target, honorsAnnotations: false);
            using Shell ownerShell = roles.Shell("operator", target, nginx.Relay);
            using Shell readerShell = roles.Shell("reader", target, nginx.Relay);
            use(target, ownerShell, readerShell);
        }
    }

    private void UseStatefulSet(TestNamespace ns, Shell owner, Shell reader)
    {
        string storage = ClusterApi.NameOf(
            ns.Api.Get("/apis/storage.k8s.io/v1/storageclasses").GetProperty("items")[0]
        );
        string specification = $"-StorageSize 1Gi -StorageClass {storage} {Servers}";

        // The right image replaces Pods that wait for a missing one.
        Ok(owner, $"New-ConsulPetSet consul @kube -Image {TestCluster.MissingImage} {specification}");
        Ok(owner, $"New-ConsulPetSet consul @kube -Image $image {specification} -Wait -TimeoutSeconds 300");
        Assert.Equal(
            SidecarInjector.Container,
            ns.Api.Get("pods", "consul-0").At("spec.containers")[0].At("name").GetString()
        );
        Connect(owner, "consul");
        Read(ns, owner, "consul");
        Assert.Equal(3, Ok(owner, "Get-ConsulServerCertificate consul @kube").Output.Count);

        // The export contains secrets, so it must not become output of the test.
        Assert.Equal(
            "3",
            One(owner, "([regex]'(?m)^kind: Secret$').Matches((Export-ConsulPetSet consul @kube -IncludeSecret)).Count")
                .ToString()
        );
        Assert.Equal("consul", One(owner, "Import-ConsulPetSet consul @kube").Text("Name"));

        Ok(owner, $"Export-ConsulReport consul '{ns.Folder}/report.html' @kube");
        Ok(owner, "Assert-ConsulPetSet consul @kube -Deep");
        One(owner, $"Save-ConsulDiagnostic consul '{ns.Folder}' @kube");
        Assert.Equal(
            "True",
            One(owner, $"Save-ConsulSnapshot consul '{ns.Folder}' @kube | Get-ConsulSnapshot").Text("IsValid")
        );
        Ok(owner, $"Get-ConsulSnapshot '{ns.Folder}/*.snap' | Get-ConsulSnapshotKey");
        Ok(owner, "Measure-ConsulSnapshot -PetSet consul @kube");
        Ok(owner, $"Get-ConsulSnapshot '{ns.Folder}/*.snap' | Compare-ConsulSnapshot -PetSet consul @kube");
        Ok(
            owner,
            $"Get-ConsulSnapshot '{ns.Folder}/*.snap' | Test-ConsulSnapshot @kube | "
                + $"Restore-ConsulSnapshot -PreviousPath '{ns.Folder}' -SkipTest"
        );

        ConnectWithToken(ns, reader, "consul");
        Read(ns, reader, "consul");

        // This reader has no token for the sets of other tests.
        Assert.Single(reader.Run("Get-ConsulPetSet @kube -AllNamespaces").Output, set =>
            (set.Text("Namespace"), set.Text("Name")) == (ns.Name, "consul")
        );

        Ok(owner, "Invoke-ConsulApi kv/rights consul @kube -Method Put -Body 1");
        Assert.Equal("1", One(reader, "Get-ConsulKey r* consul @kube").Text("Value"));
        Ok(owner, "Set-ConsulKey other 2 -PetSet consul @kube");
        Ok(reader, $"Export-ConsulKey other -Path '{ns.Folder}/keys.json' -PetSet consul @kube");
        Ok(owner, "Remove-ConsulKey other -PetSet consul @kube");
        Ok(reader, $"Compare-ConsulKey '{ns.Folder}/keys.json' -PetSet consul @kube");
        Ok(owner, $"Import-ConsulKey '{ns.Folder}/keys.json' -PetSet consul @kube");
        Assert.Equal("consul", One(reader, "Get-ConsulService -PetSet consul @kube").Text("Name"));
        Assert.All(Ok(owner, "Get-ConsulPet -PetSet consul @kube -Usage").Output, static server =>
            Assert.InRange(
                (long)server.Properties["Memory"].Value,
                1 << 20,
                (long)server.Properties["MemoryLimit"].Value
            )
        );
        Ok(owner, "Show-ConsulUI consul @kube");
        Ok(owner, "Set-ConsulAutopilot consul @kube -LastContactThreshold 250ms");
        Ok(owner, $"Move-ConsulLeader consul @kube -To {owner.Leader()}");
        Ok(owner, "Restart-ConsulPet consul-2 -PetSet consul @kube");
        Assert.Equal(
            "Healthy",
            One(reader, "Wait-ConsulPetSet consul @kube -For Stable -TimeoutSeconds 300").Text("Status")
        );
        Ok(reader, "Watch-ConsulPetSet consul @kube -For Stable");
        Ok(owner, "Restart-ConsulPetSet consul @kube");
        Ok(owner, "Reset-ConsulPet consul-1 -PetSet consul @kube");
        using var store = new ObjectStore();
        store.Start(ns);
        store.CreateSecret(ns, "backups");
        string backups =
            $"-StorageSize 1Gi -StorageClass {storage} -Destination safe:consul -DestinationSecret backups";
        Assert.Equal("True", One(owner, $"Enable-ConsulBackup consul @kube {backups} -RunNow").Text("IsTested"));
        Ok(owner, "Repair-ConsulQuorum consul @kube");
        Assert.All(Ok(owner, "Test-ConsulUpgrade consul @kube -Image $other").Output, static check =>
            Assert.True(check.Text("Result") == "Passed", check.ToString())
        );
        Ok(owner, "Update-ConsulPetSet consul @kube -Image $other -Canary");
        Ok(owner, "Undo-ConsulPetSet consul @kube");
        Ok(
            owner,
            "Update-ConsulPetSet consul @kube -Resources @{ requests = @{ cpu = '210m'; memory = '544Mi' }; "
                + "limits = @{ cpu = '800m'; memory = '1Gi' } }"
        );
        One(reader, "Get-ConsulBackup consul @kube");
        Assert.Equal(
            "True",
            One(owner, $"Get-ConsulBackup consul @kube | Save-ConsulSnapshot -Path '{ns.Folder}'").Text("IsValid")
        );
        owner.Set("uploaded", One(owner, "Get-ConsulBackup consul @kube -Destination safe:consul"));
        Assert.Equal(
            "True",
            One(owner, $"$uploaded | Save-ConsulSnapshot -Path '{ns.Folder}/downloaded.snap'").Text("IsValid")
        );
        Assert.Matches(
            "only backups of consul",
            Ok(owner, "Get-ConsulBackup other @kube -Destination safe:consul -DestinationSecret backups").Warnings[0]
        );
        Ok(owner, "Disable-ConsulBackup consul @kube");
        Ok(owner, "Disable-ConsulBackup consul @kube -PurgeVolumes");

        // The other commands need the same rights for one server.
        Ok(owner, "Resize-ConsulPetSet consul @kube 1 -VolumePolicy Delete");
        ns.SetQuotaWithOneSparePod(servers: 1, hasSidecars: true);
        Ok(owner, "Suspend-ConsulPetSet consul @kube");
        Ok(owner, "Resume-ConsulPetSet consul @kube");
        Ok(owner, "Protect-ConsulPetSet consul @kube");
        Ok(owner, "Update-ConsulGossipKey consul @kube");
        Assert.Equal("True", One(owner, "Update-ConsulServerCertificate consul @kube -PassThru").Text("IsCurrent"));
        Ok(owner, $"New-ConsulToken shop consul @kube -ReadKey shop/ -SecretNamespace {ns.Name}");
        Assert.Equal("Allowed", One(owner, "Test-ConsulToken shop consul @kube -ReadKey shop/a").Text("Result"));
        Ok(owner, "Update-ConsulCA consul @kube");
        Ok(owner, "Get-ConsulToken shop consul @kube | Remove-ConsulToken");
        Ok(owner, "Update-ConsulManagementToken consul @kube");
        Ok(owner, "Disconnect-ConsulPetSet -All");
        Ok(reader, "Disconnect-ConsulPetSet -All");
        Ok(owner, "Remove-ConsulPetSet consul @kube -Wait");
        Ok(owner, $"New-ConsulPetSet consul @kube -Image $image {specification} -Replicas 1 -PurgeVolumes");
        Ok(owner, "Remove-ConsulPetSet consul @kube -PurgeVolumes -Wait");
        Assert.DoesNotContain(
            ns.Api.Names("statefulsets", "services", "configmaps", "secrets", "persistentvolumeclaims"),
            static name => name.StartsWith("consul", StringComparison.Ordinal) && name != "consul-revoked-tokens"
        );
    }

    // A lost Pod leaves a member behind, and a peer if Autopilot does not remove it.
    private void UseDaemonSet(TestNamespace ns, Shell owner, Shell reader)
    {
        Ok(owner, $"New-ConsulPetSet cattle @kube -Kind DaemonSet -Image $image {Servers} -Wait -TimeoutSeconds 300");
        Connect(owner, "cattle");
        ConnectWithToken(ns, reader, "cattle");
        Ok(owner, "Set-ConsulAutopilot cattle @kube -CleanupDeadServers:$false");
        PSObject lost = owner.Servers("cattle").Values.First(static server => server.Text("RaftRole") == "Voter");
        ns.Api.KillPods(lost.Text("Name"));
        Ok(reader, "Wait-ConsulPetSet cattle @kube -For Leader -TimeoutSeconds 300");
        Until(owner, "Get-ConsulAutopilot cattle @kube", static found =>
            (found.Single().Text("Voters"), found.Single().Text("HealthyVoters")) == ("4", "3")
        );

        // Autopilot can notice the loss before the gossip of every server does.
        Until(owner, "Find-StalePet cattle @kube -IntervalSeconds 2", found =>
            found.Any(stale => stale.Text("NodeId") == lost.Text("NodeId"))
        );
        Ok(owner, $"Remove-ConsulRaftPeer {lost.Text("NodeId")} -PetSet cattle @kube");
        Assert.Equal(
            lost.Text("Name"),
            One(owner, "Get-ConsulPetSet cattle @kube | Find-StalePet -IntervalSeconds 2 | Remove-StalePet -PassThru")
                .Text("Name")
        );
        Assert.Equal(3, Ok(owner, "Get-ConsulMember -PetSet cattle @kube").Output.Count);
        Ok(owner, "Update-ConsulPetSet cattle @kube -Image $other");
        Ok(owner, "Disconnect-ConsulPetSet -All");
        Ok(owner, "Remove-ConsulPetSet cattle @kube -PurgeVolumes -Wait");
    }

    private void ConnectWithToken(TestNamespace ns, Shell reader, string set)
    {
        reader.Set("token", new NetworkCredential(string.Empty, ns.Api.ConsulToken(set)).SecurePassword);
        Connect(reader, $"{set} -Token $token");
        if (HasNoSession)
        {
            reader.Ok("$global:PSDefaultParameterValues = @{ '*:Token' = $token }");
        }
    }

    private void Connect(Shell shell, string arguments)
    {
        Ok(shell, $"Connect-ConsulPetSet {arguments} @kube -Via {via}");
        Assert.Equal(via, One(shell, "Get-ConsulSession").Text("Via"));
        if (HasNoSession)
        {
            Ok(shell, "Disconnect-ConsulPetSet");
        }
    }

    // The commands that change nothing.
    private void Read(TestNamespace ns, Shell shell, string set)
    {
        string line = $"Get-ConsulPetSet -KubeConfig '{shell.KubeConfig}' -Namespace {ns.Name[..^2]}";
        Wait.Until(() => shell.Complete(line).Contains(ns.Name), "the namespace is not completed");
        shell.Set("set", set);
        Until(shell, "Get-ConsulPetSet $set @kube", static found => found.Single().Text("Status") == "Healthy");
        Until(shell, "Get-ConsulAutopilot $set @kube", static autopilot =>
            autopilot.Single().Text("HealthyVoters") == "3"
        );
        foreach (
            string cmdlet in (string[])
                ["Get-ConsulPet", "Get-ConsulMember", "Get-ConsulRaftPeer", "Get-ConsulPetEndpoint"]
        )
        {
            Assert.Equal((cmdlet, 3), (cmdlet, Ok(shell, $"{cmdlet} -PetSet $set @kube").Output.Count));
        }

        Assert.NotEmpty(Ok(shell, "Get-ConsulRevision $set @kube").Output);
        Assert.Equal("dc1", One(shell, "Get-ConsulDatacenter $set @kube").Text("Name"));
        ShellResult exported = Ok(shell, "Export-ConsulPetSet $set @kube");
        shell.Set("manifest", exported.Output.Single().ToString());
        Assert.Contains("-token", Assert.Single(exported.Warnings), StringComparison.Ordinal);
        Assert.Empty(Ok(shell, "Compare-ConsulPetSet $set $manifest @kube").Output);
        Assert.Empty(Ok(shell, "Compare-ConsulPetSet $set @kube").Output);
        One(shell, "@(Get-ConsulPetLog $set @kube -Tail 1)[0]");
        Until(shell, "Test-ConsulPetSet $set @kube", HasNoFailure);
        Until(shell, "Test-ConsulService consul -PetSet $set @kube", HasNoFailure);
        Assert.NotEmpty(Ok(shell, "Test-ConsulQuorum $set @kube").Output);
        Assert.Contains(
            "state: Running, ready",
            $"{One(shell, "Get-ConsulDiagnostic $set @kube")}",
            StringComparison.Ordinal
        );
        Assert.Empty(Ok(shell, "Find-StalePet $set @kube -IntervalSeconds 2").Output);
    }

    private static bool HasNoFailure(IReadOnlyList<PSObject> checks) =>
        checks.Count > 0 && checks.All(static check => check.Text("Result") is not ("Failed" or "Unknown"));

    // For two seconds after an election, Autopilot reports no healthy server. Busy machines have elections now and
    // then.
    private void Until(Shell shell, string script, Func<IReadOnlyList<PSObject>, bool> condition)
    {
        IReadOnlyList<PSObject> last = [];
        Wait.Until(() => condition(last = Ok(shell, script).Output), () => $"{script}: {string.Join(", ", last)}");
    }

    private PSObject One(Shell shell, string script) => Assert.Single(Ok(shell, script).Output);

    private ShellResult Ok(Shell shell, string script)
    {
        foreach (string cmdlet in Cmdlets(script))
        {
            used.Add(cmdlet);
        }

        long start = Stopwatch.GetTimestamp();
        ShellResult result = shell.Ok(script);
        output.WriteLine($"{Stopwatch.GetElapsedTime(start).TotalSeconds, 6:0.0} s  {script}");
        return result;
    }

    private void Compare(ClusterRoleFile role, IEnumerable<Right> rights, Right[] onOtherClusters)
    {
        HashSet<Right> asked = [.. rights];

        // This cluster uses only one of the two connections to Consul.
        Right[] others =
        [
            .. onOtherClusters,
            .. role.Rights.Where(right =>
                right.Resource == (via == "PortForward" || HasNoSession ? "pods/proxy" : "pods/portforward")
            ),
        ];
        if (AppliedRoles.IsWriting)
        {
            role.Write(asked.Union(others));
        }

        Assert.Empty(asked.Union(onOtherClusters).Except(role.Rights));
        Assert.Empty(role.Rights.Except(asked).Except(others));
    }

    private static IEnumerable<string> Cmdlets(string text) =>
        Cmdlet().Matches(text).Select(static match => match.Value).Distinct();

    [GeneratedRegex(@"\b[A-Z][a-z]+-(Consul[A-Z]\w+|StalePet)\b", RegexOptions.CultureInvariant)]
    private static partial Regex Cmdlet();
}
