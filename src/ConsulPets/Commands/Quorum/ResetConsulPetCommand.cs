using System.Management.Automation;
using ConsulPets.Hosting;
using ConsulPets.Operations;

namespace ConsulPets.Commands;

/// <summary>
/// Replaces the volume of a Consul server with an empty one. The server gets its data from the other servers.
/// </summary>
[Cmdlet(
    VerbsCommon.Reset,
    "ConsulPet",
    DefaultParameterSetName = ByName,
    SupportsShouldProcess = true,
    ConfirmImpact = ConfirmImpact.High
)]
[OutputType(typeof(ConsulPet))]
public sealed class ResetConsulPetCommand : PetOperationCmdlet
{
    private protected override (string Active, string Verb) Terms => ("Resetting", "Reset");

    private protected override OperationRequest CreateRequest(IReadOnlyList<string> servers) =>
        new() { Kind = OperationKind.Reset, NamedServers = servers };

    private protected override string DescribeResult(string servers, bool hasWaited) => $"Reset {servers}.";
}
