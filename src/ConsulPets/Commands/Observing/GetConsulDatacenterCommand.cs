using System.Management.Automation;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists the datacenters of a federation.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulDatacenter", DefaultParameterSetName = ByPetSet)]
[OutputType(typeof(ConsulDatacenter))]
public sealed class GetConsulDatacenterCommand : AgentCmdlet
{
    // Unrelated clusters often have the same name, so the IDs of its servers identify a datacenter.
    private readonly List<(ConsulDatacenter Row, string?[] Servers)> datacenters = [];

    protected override Task EndAsync()
    {
        IEnumerable<ConsulDatacenter> rows = datacenters
            .Select(static entry => entry.Row)
            .OrderBy(GetSortRank)
            .ThenBy(static row => row.Name, StringComparer.Ordinal);
        return WriteAllAsync(rows);
    }

    private protected override async Task ProcessAsync(
        ConsulClient agent,
        ObservedConsul consul,
        PetSetObservation? observation
    )
    {
        if (consul is not { Datacenter: { } localName, IsDenied: false })
        {
            throw new ConsulPetsException(
                ErrorId.ConsulPermissionDenied,
                $"Consul on '{agent.Name}' does not show its servers to this token.",
                "Use -Token with a token that has node:read and operator:read.",
                agent.Name
            );
        }

        ObservedWan wan = await agent.ReadWanAsync(localName, StopToken);
        ConsulDatacenter row = wan.ToDatacenter(localName, consul);
        string?[] serverIds = GetServerIds(localName, consul.Members);
        datacenters.RemoveAll(entry => entry.Servers.Intersect(serverIds).Any());
        if (observation is not null)
        {
            row = row with
            {
                Leader = observation.FindLeaderName(),
                PetSet = observation.Workload.Name,
                Namespace = observation.Workload.Namespace,
                Context = observation.Context,
                KubeConfig = observation.KubeConfig,
            };
        }

        datacenters.Add((row, serverIds));
        foreach (string name in wan.OtherDatacenters)
        {
            string?[] remoteServerIds = GetServerIds(name, wan.Members);
            if (!datacenters.Any(entry => entry.Servers.Intersect(remoteServerIds).Any()))
            {
                ObservedConsul? remoteConsul = await TryReadDatacenterAsync(agent, wan, name);
                datacenters.Add((wan.ToDatacenter(name, remoteConsul), remoteServerIds));
            }
        }
    }

    private static int GetSortRank(ConsulDatacenter datacenter) =>
        datacenter.IsPrimary switch
        {
            true => 0,
            false => 1,
            null => 2,
        };

    private static string?[] GetServerIds(string datacenter, IEnumerable<ObservedMember> members) =>
        [
            .. members
                .Where(member => member.IsServer && member.Datacenter == datacenter)
                .Select(static member => member.NodeId),
        ];

    private async Task<ObservedConsul?> TryReadDatacenterAsync(ConsulClient agent, ObservedWan wan, string name)
    {
        try
        {
            return wan.GetStatus(name) is WanStatus.Connected or WanStatus.Degraded
                ? await agent.ReadDatacenterAsync(name, wan, StopToken)
                : null;
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            await WarnAsync($"Cannot read the leader and the voters of datacenter '{name}'. {exception.Message}");
            return null;
        }
    }
}
