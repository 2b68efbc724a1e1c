using System.Management.Automation;
using ConsulPets.Engine.Raft;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Gets the autopilot configuration, and the health that autopilot reports for each server.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulAutopilot", DefaultParameterSetName = ByPetSet)]
[OutputType(typeof(ConsulAutopilot))]
public sealed class GetConsulAutopilotCommand : AgentCmdlet
{
    private protected override async Task ProcessAsync(
        ConsulClient agent,
        ObservedConsul consul,
        PetSetObservation? observation
    )
    {
        ConsulAutopilot autopilot = await new AutopilotConfigurator(agent, consul, observation).ReadAsync(StopToken);
        if (!consul.HasLeader)
        {
            await WarnAsync(
                $"Consul has no leader. The configuration is the last one that '{consul.AnsweredBy}' received, "
                    + "and the health is unknown."
            );
        }

        await WriteAsync(autopilot);
    }
}
