using System.Management.Automation;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists the servers in the Raft configuration.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulRaftPeer", DefaultParameterSetName = ByPetSet)]
[OutputType(typeof(ConsulRaftPeer))]
public sealed class GetConsulRaftPeerCommand : AgentCmdlet
{
    private protected override async Task ProcessAsync(
        ConsulClient agent,
        ObservedConsul consul,
        PetSetObservation? observation
    )
    {
        if (consul.Peers is null)
        {
            string reason = consul.Problem?.TrimEnd('.') ?? "no reason given";
            throw new ConsulPetsException(
                consul.IsDenied ? ErrorId.ConsulPermissionDenied : ErrorId.RaftPeersUnavailable,
                $"'{consul.AnsweredBy}' did not return the Raft configuration: {reason}.",
                consul.IsDenied ? "Use -Token with a token that has operator:read." : Advice.UnknownCause,
                consul.AnsweredBy
            );
        }

        if (consul.PeersAreStale)
        {
            await WarnAsync($"Consul has no leader. The peers are the last ones that '{consul.AnsweredBy}' received.");
        }

        await WriteAllAsync(observation?.ToRaftPeers() ?? PetSetProjection.ToRaftPeers(consul));
    }
}
