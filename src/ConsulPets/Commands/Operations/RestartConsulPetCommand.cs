using System.Management.Automation;
using ConsulPets.Hosting;
using ConsulPets.Operations;

namespace ConsulPets.Commands;

/// <summary>Restarts Consul servers, one at a time, if the others keep quorum.</summary>
[Cmdlet(
    VerbsLifecycle.Restart,
    "ConsulPet",
    DefaultParameterSetName = ByName,
    SupportsShouldProcess = true,
    ConfirmImpact = ConfirmImpact.High
)]
[OutputType(typeof(ConsulPet))]
public sealed class RestartConsulPetCommand : PetOperationCmdlet
{
    [Parameter]
    public SwitchParameter Wait { get; set; }

    private protected override (string Active, string Verb) Terms => ("Restarting", "Restart");

    private protected override OperationRequest CreateRequest(IReadOnlyList<string> servers) =>
        new()
        {
            Kind = OperationKind.Restart,
            NamedServers = servers,
            NoWait = !Wait,
        };

    private protected override string DescribeResult(string servers, bool hasWaited) =>
        hasWaited ? $"Restarted {servers}." : $"Restarting {servers}. To wait until the servers vote, use -Wait.";
}
