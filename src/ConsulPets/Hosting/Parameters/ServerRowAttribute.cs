using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <summary>
/// Leaves an object to other parameters unless it names a server and its pet set. PowerShell would also convert the row
/// of a pet set, because a server has the same properties.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class ServerRowAttribute : ArgumentTransformationAttribute
{
    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData)
    {
        var row = new TableRow(PSObject.AsPSObject(inputData ?? string.Empty));
        if (row.ReadCell("Name") is not null && row.ReadCell("PetSet") is not null)
        {
            return inputData;
        }

        // After any other exception, PowerShell does not try the next parameter.
        const string Message = "The object is not a server. Use the output of Get-ConsulPet.";
        throw new ArgumentTransformationMetadataException(Message, new PSInvalidCastException(Message));
    }
}
