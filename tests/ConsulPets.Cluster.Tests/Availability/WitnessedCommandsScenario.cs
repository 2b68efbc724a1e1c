namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Runs each command that changes a set, beside an application behind a client agent. Before each command, a new
/// registry mirror appears, which replaces the image that the servers run at that time.
/// </summary>
public sealed class WitnessedCommandsScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Clients_work_after_each_rollout_of_one_server(ClusterKind cluster) => RollOut(cluster, servers: 1);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Clients_work_after_each_rollout_of_three_servers(ClusterKind cluster) => RollOut(cluster, servers: 3);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Clients_work_after_each_change_of_the_size_of_one_server(ClusterKind cluster) =>
        ChangeSize(cluster, servers: 1);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Clients_work_after_each_change_of_the_size_of_three_servers(ClusterKind cluster) =>
        ChangeSize(cluster, servers: 3);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Clients_work_after_each_change_of_the_data_and_keys_of_one_server(ClusterKind cluster) =>
        ChangeDataAndKeys(cluster, servers: 1);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Clients_work_after_each_change_of_the_data_and_keys_of_three_servers(ClusterKind cluster) =>
        ChangeDataAndKeys(cluster, servers: 3);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public void Clients_work_after_each_change_that_needs_three_servers(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "witness");
        using var set = new WitnessedSet(ns, 3, ShortTimers);

        set.RunWithoutStop("Move-ConsulLeader consul");
        set.RunOneAtATime("Reset-ConsulPet consul-1");
        set.RunOneAtATime("Protect-ConsulPetSet consul");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Clients_work_after_a_repair(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "witness");
        using var set = new WitnessedSet(ns, 3, ShortTimersWithoutLeaving);
        using var folder = new SavedData();
        ns.LoseVolumes("consul-1", "consul-2");
        set.Shell.WaitUntilRepairIsSuggested();

        set.Run($"Repair-ConsulQuorum consul -Path '{folder.Path}'");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Clients_work_after_the_removal_of_a_dead_server(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "witness");
        using var set = new WitnessedSet(ns, 5, ShortTimersWithoutLeaving);
        set.RunWithoutStop("Set-ConsulAutopilot consul -CleanupDeadServers:$false");
        string id = set.Shell.Servers()["consul-4"].Text("NodeId");
        ns.Api.Patch("statefulsets", "consul", """{ "spec": { "replicas": 3 } }""");
        const string Find = "Find-StalePet consul @kube -IntervalSeconds 2";
        Wait.Until(
            () => set.Shell.Run(Find).Output.Any(stale => stale.Text("NodeId") == id),
            "the server is not stale"
        );

        set.RunWithoutStop($"Remove-ConsulRaftPeer {id} -PetSet consul");
        set.RunWithoutStop($"{Find} | Remove-StalePet");
    }

    private static void RollOut(ClusterKind cluster, int servers)
    {
        using var ns = new TestNamespace(cluster, "witness");
        using var set = new WitnessedSet(ns, servers, ShortTimers);

        set.RunOneAtATime("Update-ConsulPetSet consul -ServerConfig @{ log_level = 'debug' }");
        set.RunOneAtATime("Undo-ConsulPetSet consul");
        set.RunOneAtATime("Restart-ConsulPetSet consul -InPlace");
        set.RunOneAtATime("Restart-ConsulPet consul-0 -Wait");
    }

    private static void ChangeSize(ClusterKind cluster, int servers)
    {
        using var ns = new TestNamespace(cluster, "witness");
        using var set = new WitnessedSet(ns, servers, ShortTimers);

        set.Run("Suspend-ConsulPetSet consul @kube; Resume-ConsulPetSet consul");
        string create = $"New-ConsulPetSet consul -Image $image -Replicas {servers} -StorageSize 1Gi {ShortTimers}";
        set.Run($"Remove-ConsulPetSet consul @kube -Wait; {create} -AdoptVolumes -Wait");
        set.Run($"Resize-ConsulPetSet consul -Replicas {(servers == 1 ? 3 : 1)}");
    }

    private static void ChangeDataAndKeys(ClusterKind cluster, int servers)
    {
        using var ns = new TestNamespace(cluster, "witness");
        using var set = new WitnessedSet(ns, servers, $"-Secure {ShortTimersWithWan}");
        string file = Path.Combine(ns.Folder, "data.snap");

        set.RunWithoutStop("Import-ConsulPetSet consul");
        set.RunWithoutStop("Set-ConsulAutopilot consul -LastContactThreshold 3s");
        set.RunWithoutStop("Invoke-ConsulApi kv/example consul -Method Put -Body 1");
        set.RunWithoutStop($"Save-ConsulSnapshot consul '{file}'");
        set.RunWithoutStop($"Restore-ConsulSnapshot '{file}' consul -PreviousPath '{ns.Folder}'");
        set.RunWithoutStop("Enable-ConsulBackup consul -StorageSize 1Gi -RunNow");
        set.RunWithoutStop("Disable-ConsulBackup consul");
        set.RunWithoutStop("Update-ConsulGossipKey consul");
        set.RunWithoutStop("Update-ConsulServerCertificate consul");
        set.RunWithoutStop("Update-ConsulCA consul -TrustOnly");
        set.RunWithoutStop("Update-ConsulCA consul");
    }

    private sealed class WitnessedSet : IDisposable
    {
        private readonly TestNamespace ns;
        private readonly int servers;
        private readonly Witness witness;

        public WitnessedSet(TestNamespace ns, int servers, string parameters)
        {
            this.ns = ns;
            this.servers = servers;
            Shell = ns.OperatorShell();
            Shell.Bootstrap("consul", $"-Replicas {servers} {parameters}");
            witness = new Witness(ns);
        }

        public Shell Shell { get; }

        public void Run(string command)
        {
            string running = $"{ns.Api.Get("pods", "consul-0").At("spec.containers")[0].At("image")}";
            string mirrored = running == ns.Cluster.ConsulImage ? ns.Cluster.OtherConsulImage : ns.Cluster.ConsulImage;
            using var mirror = new RegistryMirror(ns, "pods", running, mirrored);
            Shell.Ok($"{command} @kube");
            witness.AssertWorks(command);
        }

        public void RunOneAtATime(string command)
        {
            using var watch = new PodWatch(ns, servers);
            Run(command);
            watch.AssertNeverTwoDown();
        }

        public void RunWithoutStop(string command)
        {
            string[] containers = ns.ServerContainers();
            Run(command);
            Assert.Equal(containers, ns.ServerContainers());
        }

        public void Dispose()
        {
            witness.Remove();
            Shell.Dispose();
        }
    }
}
