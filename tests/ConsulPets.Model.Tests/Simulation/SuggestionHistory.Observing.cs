using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>What the checks and the commands see.</summary>
internal sealed partial class SuggestionHistory
{
    private IReadOnlyList<(string Name, CheckVerdict Verdict)> RunChecks()
    {
        PetSetObservation set = Observe(null).Set;
        CheckInput input = CheckInput
            .Of(set)
            .Bootstrap([cluster.BootstrapExpect], null)
            .MinQuorum(cluster.MinQuorum)
            .Diagnosed(CollectEvidence());
        return input.Strategy(cluster.OnDelete ? "OnDelete" : "RollingUpdate", set.Workload.UpdateRevision).Evaluate();
    }

    private OperationObservation Observe(PetSetObservation? earlier)
    {
        OperationObservation observation = cluster.Observe(earlier, null);
        ObservedConsul? consul = observation.Set.Consul;
        string[] voters =
        [
            .. cluster
                .Servers.Where(static server => server is { IsInRaft: true, IsVoter: true })
                .Select(static server => server.Id),
        ];
        string[] aliveIds =
        [
            .. (consul?.Members ?? [])
                .Where(static member => member.Status == ConsulMemberStatus.Alive)
                .Select(static member => member.NodeId!),
        ];
        return observation with
        {
            Set = observation.Set with
            {
                Workload = observation.Set.Workload with
                {
                    Operation = observation.State,
                    HasOperation = observation.State is not null,
                    Restore = store.State?.Run,
                },
                Consul = consul is null
                    ? null
                    : consul with
                    {
                        FilteredByAcls = token != store.LeaderData.Token,
                        Members = [.. consul.Members.Select(WithVersion)],
                    },
                Pods = [.. observation.Set.Pods.Select(pod => WithCrashes(pod) with { Node = $"node-of-{pod.Name}" })],
                Servers =
                [
                    .. cluster
                        .Pods.Where(static pod => pod is { IsDeleting: false, Server.IsResponding: true })
                        .Select(pod => new ObservedServer
                        {
                            Pod = pod.Name,
                            Leader = cluster.Leader?.Address,
                            Peers = logIndexes.ContainsKey(pod.Server.Id) ? voters.Length : 0,
                            Member = consul?.Members.FirstOrDefault(member => member.NodeId == pod.Server.Id),
                            Log = new RaftLog(1, logIndexes.GetValueOrDefault(pod.Server.Id)),
                            Voters = logIndexes.ContainsKey(pod.Server.Id) ? voters : [],
                            Members = consul?.Members ?? [],
                            AliveMemberIds = [.. aliveIds.Union([pod.Server.Id])],
                        }),
                ],
            },
        };
    }

    // An update that a refused restore suggests installs another version.
    private ObservedMember WithVersion(ObservedMember member) =>
        cluster.FindPod(member.Name)?.Revision.Split(':') is [_, var version]
            ? member with
            {
                Tags = new Dictionary<string, string>(member.Tags) { ["build"] = version },
            }
            : member;
}
