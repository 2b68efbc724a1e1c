using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>A simulated set in which every step of an operation succeeds and every server recovers.</summary>
internal sealed class PredictedSet
{
    private readonly OperationRequest operation;
    private readonly string updatedRevision;
    private readonly bool hasNeighbors;

    // An empty set elects its first leader after the last server has the change.
    private bool awaitsFirstLeader;

    public PredictedSet(OperationRequest operation, OperationObservation observation, string? updatedRevision)
    {
        this.operation = operation;
        this.updatedRevision = updatedRevision ?? "updated";
        hasNeighbors = observation.Set.NeighborServers > 0;
        awaitsFirstLeader = new OperationView(operation, observation).AwaitsFirstLeader;
        bool areAllRunning = observation.Set.Pods.All(static pod => pod is { Running: true, Deleting: false });
        Current = observation with
        {
            EarlierSet = null,
            State = observation.State is { } state ? state with { DataBaselines = null } : null,
            Reads = null,
            Outcomes = [.. observation.Outcomes.Select(static outcome => outcome with { Time = default })],
            CountedAsUpdated = null,
            DataComparison = observation.DataComparison is { } data ? data with { WaitReason = null } : null,
            CaughtUpServers = [.. observation.Set.Pods.Select(static pod => pod.Name)],
            Set = observation.Set with { Neighbors = [] },
            CanTransferLeadership = new OperationView(operation, observation).CanTransferLeadership,

            // A server that is down cannot report this. The operation asks again when it has recovered.
            LeavesOnTerminate = observation.LeavesOnTerminate ?? (areAllRunning ? null : true),
        };
    }

    public OperationObservation Current { get; private set; }

    public OperationView View => new(operation, Current);

    // An empty set has no voters, and none can fail, unless other sets belong to its cluster.
    public (int? Voters, int? Tolerance) Quorum =>
        Current.Set.Pods.Count == 0 && !hasNeighbors ? (0, 0) : (View.Quorum?.Voters, View.Quorum?.Tolerance);

    public void Apply(OperationStep step, ObservedPod? stoppedPod)
    {
        Current = Current with { Outcomes = [.. Current.Outcomes, new StepOutcome(step)] };
        if (step.State is { } state)
        {
            WriteWorkload(state);
        }

        switch (step.Kind)
        {
            case OperationStepKind.TransferLeadership:
                SetLeader(step.Id);
                break;
            case OperationStepKind.RestartInPlace:
                StartServer(
                    stoppedPod! with
                    {
                        Image = Current.Set.Workload.Image,
                        Revision = Current.Set.Workload.UpdateRevision,
                        LastInPlaceRestart = new(Current.State!.Run, Current.Set.ObservedAt, string.Empty, null, 0),
                        LastInPlaceChange = step.Change! with { IsComplete = true },
                    }
                );
                return;
            case OperationStepKind.Rejoin:
                ObservedPod rejoinedPod = Current.Set.Pods.First(pod => pod.Uid == step.Uid);
                StartServer(rejoinedPod with { Restarts = rejoinedPod.Restarts + 1 });
                ClearDataGaps(rejoinedPod);
                break;
            case OperationStepKind.UpdateRunning:
                UpdatePod(step, pod =>
                    pod with
                    {
                        Revision = Current.Set.Workload.UpdateRevision,
                        LastInPlaceChange = step.Change! with { IsComplete = true },
                    }
                );
                break;
            case OperationStepKind.LeaveService or OperationStepKind.ReturnToService:
                bool leaves = step.Kind == OperationStepKind.LeaveService;
                UpdatePod(step, pod => pod with { IsOutsideService = leaves });
                Current = Current with { Selector = null };
                break;
            case OperationStepKind.LendCpu:
                UpdatePod(step, pod => pod with { CpuLoan = View.FindUpdate(pod)!.CpuLoan });
                break;
            case OperationStepKind.RestoreCpu:
                UpdatePod(step, static pod => pod with { CpuLoan = null });
                break;
            case OperationStepKind.RestoreSelector:
                Current = Current with { Selector = null };
                break;
            case OperationStepKind.PauseCleanup or OperationStepKind.ResumeCleanup:
                Current = Current with
                {
                    Autopilot = Current.Autopilot! with
                    {
                        CleanupDeadServers = step.Kind == OperationStepKind.ResumeCleanup,
                    },
                };
                break;
            case OperationStepKind.SetUpgradeMigration:
                Current = Current with
                {
                    Autopilot = Current.Autopilot! with { DisableUpgradeMigration = step.Number == 0 },
                };
                break;
            case OperationStepKind.SetMinQuorum:
                Current = Current with { Autopilot = Current.Autopilot! with { MinQuorum = step.Number!.Value } };
                break;
            case OperationStepKind.SetBootstrapExpect:
                Current = Current with { Bootstrap = new ObservedBootstrap([step.Number!.Value], null) };
                break;
            case OperationStepKind.DeleteClaim:
                SetClaims(
                    Current.Set.Claims.Select(claim =>
                        claim.Name == step.Target ? claim with { Deleting = true } : claim
                    )
                );
                break;
            default:
                break;
        }

        if (stoppedPod is not null)
        {
            ReplacePod(stoppedPod);
        }
    }

    private void UpdatePod(OperationStep step, Func<ObservedPod, ObservedPod> change) =>
        Current = Current with
        {
            Set = Current.Set with
            {
                Pods = [.. Current.Set.Pods.Select(pod => pod.Uid == step.Uid ? change(pod) : pod)],
            },
        };

    // The controller adds and removes Pods.
    private void WriteWorkload(OperationState state)
    {
        ObservedWorkload workload = Current.Set.Workload;
        bool isUpdated = state.WrittenShape.TemplateHash != Current.TemplateHash;
        bool isStatefulSet = workload.Kind == PetSetKind.StatefulSet;
        workload = workload with
        {
            Replicas = isStatefulSet ? state.WrittenShape.Replicas : workload.Replicas,
            Partition = state.WrittenShape.Partition,
            IsRolledOut = workload.IsRolledOut && !isUpdated,
            Image = isUpdated ? operation.Image ?? "updated" : workload.Image,
            UpdateRevision = isUpdated && isStatefulSet ? updatedRevision : workload.UpdateRevision,
            UpdatedPods = isStatefulSet ? null : workload.Replicas,
            ControllerIsCurrent = true,
        };
        Current = Current with
        {
            // A predicted server has a new ID, but it returns with its data.
            State = state with
            {
                DataBaselines = null,
            },
            OnDelete = state.WrittenShape.OnDelete,
            TemplateHash = state.WrittenShape.TemplateHash,
            Set = Current.Set with { Workload = workload },
        };
        RemoveSurplusPods();
        CreateMissingPods();
    }

    private void RemoveSurplusPods()
    {
        ObservedWorkload workload = Current.Set.Workload;
        IEnumerable<ObservedPod> surplusPods = Current.Set.Pods.Where(pod =>
            pod.FindOrdinal(workload) is { } ordinal && !workload.IncludesOrdinal(ordinal)
        );
        foreach (ObservedPod pod in surplusPods)
        {
            RemoveServer(pod);
        }
    }

    /// <summary>Lets all servers that belong to the set run and vote, and removes dead ones.</summary>
    /// <param name="onReplaced">
    /// Receives each replacement that an interrupted run had started, with the quorum before it.
    /// </param>
    public void Recover(Action<OperationStep, (int? Voters, int? Tolerance)> onReplaced)
    {
        Current = Current with
        {
            Autopilot = Current.Autopilot
                ?? new AutopilotSettings(1, TimeSpan.Zero)
                {
                    HasMinQuorum = Current.State is { Kind: OperationKind.Resume, LeavesOnTerminate: true },
                },
            Set = Current.Set with
            {
                Workload = Current.Set.Workload with
                {
                    ControllerIsCurrent = true,
                    IsRolledOut = Current.Set.Pods.All(pod => pod.Revision == Current.Set.Workload.UpdateRevision),
                    UpdateRevision = Current.Set.Workload.UpdateRevision ?? updatedRevision,
                },
            },
        };
        if (awaitsFirstLeader && OperationContinuation.Continues(operation, Current) && !View.Pods.Any(View.IsPending))
        {
            awaitsFirstLeader = false;
            Current = Current with { Set = Current.Set with { Servers = [] } };
        }

        RemoveSurplusPods();
        foreach (ObservedPod pod in Current.Set.Pods)
        {
            if (IsBeingReplaced(pod))
            {
                bool isPlanned = OperationContinuation.Continues(operation, Current) && View.IsPending(pod);
                (int? Voters, int? Tolerance) quorumBefore = Quorum;
                ReplacePod(pod);
                if (isPlanned)
                {
                    string action = Current.State!.TemplateHash is null ? "restart" : "replace";
                    onReplaced(new OperationStep(OperationStepKind.DeletePod, pod.Name, action), quorumBefore);
                }
            }
            else
            {
                StartServer(pod);
            }
        }

        CreateMissingPods();
        RemoveDeadServers();
    }

    private void RemoveDeadServers()
    {
        if (Current.Set.Consul is not { } consul)
        {
            return;
        }

        IReadOnlyList<ObservedPeer> peers = consul.Peers ?? [];
        HashSet<string> healthyIds =
        [
            .. peers.Select(static peer => peer.Id).Where(id => consul.IsHealthy(id) || IsInAnotherSet(id, consul)),
        ];
        IEnumerable<ObservedMember> members = consul.Members.Where(member =>
            member.NodeId is null || healthyIds.Contains(member.NodeId)
        );
        SetConsul(
            consul with
            {
                Members = [.. members.Select(Revive)],
                Peers = [.. peers.Where(peer => healthyIds.Contains(peer.Id))],
                Health = [.. healthyIds.Select(CreateStableHealth)],
            }
        );

        ObservedMember Revive(ObservedMember member) =>
            Voters.IsLostInGossip(consul, member.NodeId) ? member with { Status = ConsulMemberStatus.Alive } : member;
    }

    // The server belongs to another set in the same Consul cluster.
    private bool IsInAnotherSet(string id, ObservedConsul consul) =>
        Current.Set.Workload is { Kind: PetSetKind.StatefulSet } workload
        && consul.Members.Any(member =>
            member.NodeId == id && PodNaming.ParseOrdinal(member.Name, workload.Name) is null
        );

    // The Pod is stopping, or the controller was told to replace it.
    private bool IsBeingReplaced(ObservedPod pod)
    {
        if (pod.Deleting)
        {
            return true;
        }

        if (Current.Set.Workload.Kind != PetSetKind.StatefulSet || Current.State is not { } state)
        {
            return false;
        }

        bool usesPartition = state.TemplateHash is not null && !state.WrittenShape.OnDelete;
        return usesPartition && View.IsPending(pod) && View.GetIndex(pod) >= state.WrittenShape.Partition;
    }

    private void CreateMissingPods()
    {
        if (awaitsFirstLeader)
        {
            return;
        }

        ObservedWorkload workload = Current.Set.Workload;
        foreach (int ordinal in workload.DesiredOrdinals)
        {
            if (Current.Set.Pods.Any(pod => pod.FindOrdinal(workload) == ordinal))
            {
                continue;
            }
            string name = Invariant($"{workload.Name}-{ordinal}");
            StartServer(
                new ObservedPod
                {
                    Name = name,
                    Uid = $"new {name}",
                    Phase = string.Empty,
                    Ready = true,
                    Running = true,
                    Image = workload.Image,
                    Revision = workload.UpdateRevision,
                    ConsulPort = new ConsulPort("http", 8500),
                    Created = Current.Set.ObservedAt,
                }
            );
        }
    }

    // A DaemonSet's Pod returns under another name.
    private void ReplacePod(ObservedPod pod)
    {
        ObservedWorkload workload = Current.Set.Workload;
        bool isLeader = View.IsLeader(pod);
        ClearDataGaps(pod);
        if (Current.DataComparison is { } data && View.NewPodsHaveStartGuard && !pod.HasStartGuard)
        {
            Current = Current with
            {
                DataComparison = data with { ServersWithGuardedStart = [.. data.ServersWithGuardedStart, pod.Name] },
            };
        }

        SetClaims(Current.Set.Claims.Where(claim => !claim.Deleting || claim.Name != pod.DataClaim));
        if (workload.Kind == PetSetKind.DaemonSet || !Current.Set.NeedsNoVote(pod))
        {
            RemoveServer(pod);
        }

        StartServer(
            pod with
            {
                Name = workload.Kind == PetSetKind.StatefulSet ? pod.Name : $"the replacement of {pod.Name}",
                Uid = $"new {pod.Uid}",
                Image = workload.Image,
                Revision = workload.UpdateRevision ?? updatedRevision,
                PodIP = null,
                LastInPlaceRestart = null,
                LastInPlaceChange = null,
            }
        );
        if (isLeader)
        {
            SetLeader(Current.Set.Consul!.Peers![0].Id);
        }
    }

    private void RemoveServer(ObservedPod pod)
    {
        string? id = View.FindNodeId(pod);
        Current = Current with
        {
            Set = Current.Set with { Pods = [.. Current.Set.Pods.Where(other => other.Name != pod.Name)] },
        };
        if (Current.Set.Consul is { } consul)
        {
            SetConsul(
                consul with
                {
                    Members = [.. consul.Members.Where(member => member.NodeId != id && member.Name != pod.Name)],
                    Peers = [.. (consul.Peers ?? []).Where(peer => peer.Id != id)],
                }
            );
        }
    }

    // Adds or changes a Pod so that its server is a healthy voter.
    private void StartServer(ObservedPod pod)
    {
        // Until gossip notices a restart, the member has the address of the previous Pod.
        ObservedMember? member = View.Matcher.FindMember(pod)
            ?? Current.Set.Consul?.Members.FirstOrDefault(member => member.Name == pod.Name);
        string id = member?.NodeId ?? $"server {pod.Uid}";
        member ??= new ObservedMember(
            pod.Name,
            string.Empty,
            8301,
            ConsulMemberStatus.Alive,
            new Dictionary<string, string> { ["id"] = id, ["role"] = "consul" },
            2
        );
        ObservedPod runningPod = pod with
        {
            Ready = true,
            Running = true,
            Deleting = false,
            PhaseDetail = null,
            Revision = pod.Revision ?? Current.Set.Workload.UpdateRevision,
            ContainerId = "running",
            StartedImage = "updated",
            AgentNodeId = id,
            AgentAddress = member.Address,
        };
        Current = Current with
        {
            Set = Current.Set with { Pods = [.. Current.Set.Pods.Where(other => other.Name != pod.Name), runningPod] },
        };
        if (awaitsFirstLeader)
        {
            var emptyServer = new ObservedServer { Pod = pod.Name, Peers = 0 };
            Current = Current with { Set = Current.Set with { Servers = [.. Current.Set.Servers, emptyServer] } };
            return;
        }

        JoinCluster(pod, member, id);
    }

    private void JoinCluster(ObservedPod pod, ObservedMember member, string id)
    {
        ObservedConsul consul = Current.Set.Consul ?? new ObservedConsul { AnsweredBy = pod.Name, Members = [] };
        ObservedPeer[] otherPeers = [.. (consul.Peers ?? []).Where(peer => peer.Id != id)];
        bool isLeader = !otherPeers.Any(static peer => peer.IsLeader);
        bool isVoter = isLeader || !consul.NeedsNoVote(id);
        SetConsul(
            consul with
            {
                FilteredByAcls = false,
                PeersAreStale = false,
                Members =
                [
                    .. consul.Members.Where(other => other.NodeId != id && other.Name != member.Name),
                    member with
                    {
                        Status = ConsulMemberStatus.Alive,
                    },
                ],
                Peers = [.. otherPeers, new ObservedPeer(id, pod.Name, string.Empty, isLeader, isVoter, "3", null)],
                Health = [.. (consul.Health ?? []).Where(health => health.Id != id), CreateStableHealth(id)],
            }
        );
    }

    private static ObservedServerHealth CreateStableHealth(string id) => new(id, true, true, DateTimeOffset.MinValue);

    private void ClearDataGaps(ObservedPod pod)
    {
        if (Current.DataComparison is { } data)
        {
            Current = Current with
            {
                DataComparison = data with { Gaps = [.. data.Gaps.Where(gap => gap.Server != pod.Name)] },
            };
        }
    }

    private void SetLeader(string? id) =>
        SetConsul(
            Current.Set.Consul! with
            {
                Peers = [.. Current.Set.Consul.Peers!.Select(peer => peer with { IsLeader = peer.Id == id })],
            }
        );

    private void SetClaims(IEnumerable<ObservedClaim> claims) =>
        Current = Current with { Set = Current.Set with { Claims = [.. claims] } };

    private void SetConsul(ObservedConsul consul) =>
        Current = Current with { Set = Current.Set with { Consul = consul } };
}
