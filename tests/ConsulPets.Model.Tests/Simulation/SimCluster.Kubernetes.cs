namespace ConsulPets.Model.Tests.Simulation;

/// <summary>The controller and the kubelet.</summary>
internal sealed partial class SimCluster
{
    public int ControllerPausedUntil { get; set; }

    public int StuckNodeUntil { get; set; }

    public void DeletePod(SimPod pod)
    {
        if (pod.IsDeleting)
        {
            return;
        }

        pod.IsDeleting = true;
        pod.DeletedAt = Now;
        pod.GoneAt =
            Now + (scenario.LeavesOnTerminate && pod.Server.IsAlive ? random.Between(3, 7) : random.Between(1, 3));
    }

    public void Kill(SimServer server, int restartDelay)
    {
        server.IsAlive = false;
        server.HungUntil = 0;
        server.GossipNoticesAt = Now + random.Between(2, 6);
        if (FindPodOf(server) is { } pod)
        {
            pod.IsRunning = pod.IsReady = false;
            pod.StartsAt = Now + restartDelay;
        }
    }

    private void ControlPods()
    {
        if (Now < ControllerPausedUntil || !random.Percent(70))
        {
            return;
        }

        if (ObservedGeneration != Generation)
        {
            ObservedGeneration = Generation;
            UpdateRevision = Template;
        }

        if (scenario.RejectsPods && Pods.Count < Replicas)
        {
            return;
        }

        if (scenario.IsDaemonSet)
        {
            ControlDaemonSet();
            return;
        }

        bool hasAllPods = true;
        for (int index = 0; index < Replicas; index++)
        {
            if (FindPodAt(index) is null)
            {
                // newVersionedStatefulSetPod: Pods below the partition get the current revision. OnDelete has no
                // partition.
                AddPod(index, !OnDelete && index < Partition ? CurrentRevision : UpdateRevision);
                hasAllPods = false;
            }
        }

        foreach (SimPod pod in Pods)
        {
            if (pod.Index >= Replicas && !pod.IsDeleting)
            {
                DeletePod(pod);
            }
        }

        if (OnDelete)
        {
            return;
        }

        for (int index = Replicas - 1; index >= Partition && hasAllPods; index--)
        {
            SimPod pod = FindPodAt(index)!;
            if (pod.Revision != UpdateRevision && !pod.IsDeleting)
            {
                if (!(pod.IsStuck && scenario.WaitsForStuckPods))
                {
                    OnControllerReplacement?.Invoke(pod);
                    DeletePod(pod);
                }

                return;
            }

            if (!pod.IsReady || pod.IsDeleting)
            {
                return;
            }
        }

        if (hasAllPods && Partition == 0)
        {
            CurrentRevision = UpdateRevision;
        }
    }

    private void ControlDaemonSet()
    {
        int activePods = 0;
        bool allReady = true;
        foreach (SimPod pod in Pods)
        {
            activePods += pod.IsDeleting ? 0 : 1;
            allReady &= pod.IsReady;
        }

        if (Pods.Count < scenario.Size)
        {
            AddPod(0, UpdateRevision);
        }
        else if (
            !OnDelete
            && allReady
            && activePods == scenario.Size
            && Pods.Find(pod => pod.Revision != UpdateRevision) is { } outdatedPod
        )
        {
            OnControllerReplacement?.Invoke(outdatedPod);
            DeletePod(outdatedPod);
        }
    }

    private void RunPods()
    {
        for (int index = Pods.Count - 1; index >= 0; index--)
        {
            SimPod pod = Pods[index];
            SimServer server = pod.Server;
            if (pod.IsDeleting)
            {
                Stop(pod, server);
                continue;
            }

            if (server.IsHung && Now >= server.HungUntil)
            {
                server.HungUntil = 0;
                server.UpSince = Now;
            }

            pod.IsStuck |= !server.IsAlive && scenario.Harm == SimHarm.Rejected && IsHarmful(pod.FilesTemplate);
            if (!pod.IsStuck && !server.IsDamaged && !server.IsAlive && Now >= pod.StartsAt && Now >= StuckNodeUntil)
            {
                server.IsAlive = pod.IsRunning = true;
                pod.Starts++;
                (pod.LoadedTemplate, pod.LoadedAt) = (pod.FilesTemplate, Now);
                server.IsNewAddress =
                    server.IsInRaft && !ReferenceEquals(server, Leader) && server.PodAddress != pod.Address;
                bool canDropWrites = scenario.DropsWrites && !scenario.HasGuard && pod.WasSignaled;
                server.LacksData = canDropWrites && (Now + pod.Index) % 2 == 0;
                pod.WasSignaled = false;
                server.UpSince = Now;
                server.PodAddress = pod.Address;
                pod.FirstRanAt = Math.Min(pod.FirstRanAt, Now);
                server.GossipNoticesAt = Now + random.Between(1, 3);
            }

            // The probe checks only that there is a leader.
            pod.IsReady =
                pod.IsRunning
                && server.IsResponding
                && Leader is not null
                && server.GossipStatus is ConsulMemberStatus.Alive or ConsulMemberStatus.Leaving;
        }
    }

    private void Stop(SimPod pod, SimServer server)
    {
        pod.IsReady = false;
        if (server.IsAlive && scenario.LeavesOnTerminate && !server.IsHung && Now > pod.DeletedAt + 1)
        {
            Leave(server);
            pod.IsRunning = false;
        }

        if (Now >= pod.GoneAt)
        {
            if (server.IsAlive)
            {
                Kill(server, 0);
            }

            Pods.Remove(pod);
        }
    }

    private void Leave(SimServer server)
    {
        if (Leader is not null && Voters > 1)
        {
            server.IsInRaft = server.IsVoter = false;
            if (ReferenceEquals(Leader, server))
            {
                Leader = null;
            }
        }

        server.IsAlive = false;
        server.HungUntil = 0;
        server.GossipStatus = ConsulMemberStatus.Left;
        server.GossipNoticesAt = 0;
    }
}
