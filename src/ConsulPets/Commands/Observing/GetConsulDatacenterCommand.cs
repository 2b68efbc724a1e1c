using System.Management.Automation;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists the datacenters of a federation.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulDatacenter", DefaultParameterSetName = ByPetSet)]
[OutputType(typeof(ConsulDatacenter))]
public sealed class GetConsulDatacenterCommand : AgentCmdlet
{
    // Unrelated clusters often have the same name, so the IDs of its servers identify a datacenter.
    private readonly List<(ConsulDatacenter Row, string?[] Servers)> found = [];

    protected override Task EndAsync() =>
        WriteAllAsync(
            found
                .Select(static one => one.Row)
                .OrderByDescending(static row => row.IsPrimary)
                .ThenBy(static row => row.Name, StringComparer.Ordinal)
        );

    private protected override async Task ProcessAsync(
        ConsulClient agent,
        ObservedConsul consul,
        PetSetObservation? observation
    )
    {
        if (consul is not { Datacenter: { } own, IsDenied: false })
        {
            throw new ConsulPetsException(
                ErrorId.ConsulPermissionDenied,
                $"Consul on '{agent.Name}' does not show its servers to this token.",
                "Use -Token with a token that has node:read and operator:read.",
                agent.Name
            );
        }

        ObservedWan wan = await agent.WanAsync(own, StopToken);
        ConsulDatacenter row = wan.ToDatacenter(own, consul);
        string?[] servers = ServersOf(own, consul.Members);
        found.RemoveAll(other => other.Servers.Intersect(servers).Any());
        found.Add(
            (
                observation is null
                    ? row
                    : row with
                    {
                        Leader = observation.LeaderName(),
                        PetSet = observation.Workload.Name,
                        Namespace = observation.Workload.Namespace,
                        Context = observation.Context,
                        KubeConfig = observation.KubeConfig,
                    },
                servers
            )
        );
        foreach (string name in wan.Others)
        {
            string?[] remote = ServersOf(name, wan.Members);
            if (!found.Any(other => other.Servers.Intersect(remote).Any()))
            {
                found.Add((wan.ToDatacenter(name, await AskAsync(agent, wan, name)), remote));
            }
        }
    }

    private static string?[] ServersOf(string datacenter, IEnumerable<ObservedMember> members) =>
        [
            .. members
                .Where(member => member.IsServer && member.Datacenter == datacenter)
                .Select(static member => member.NodeId),
        ];

    private async Task<ObservedConsul?> AskAsync(ConsulClient agent, ObservedWan wan, string name)
    {
        try
        {
            return wan.StatusOf(name) is WanStatus.Connected or WanStatus.Degraded
                ? await agent.DatacenterAsync(name, wan, StopToken)
                : null;
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            await WarnAsync($"Cannot read the leader and the voters of datacenter '{name}'. {exception.Message}");
            return null;
        }
    }
}
