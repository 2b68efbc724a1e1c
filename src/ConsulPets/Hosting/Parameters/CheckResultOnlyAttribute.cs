using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <summary>Accepts only the result of a check, and leaves other input to the other parameters.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class CheckResultOnlyAttribute : ArgumentTransformationAttribute
{
    public override object Transform(EngineIntrinsics engineIntrinsics, object? inputData)
    {
        // For piped input, PowerShell takes a failed cast for a parameter that does not apply.
        const string Message = "The value is not a result of Test-ConsulPetSet or Test-ConsulService.";
        return PetSetRowAttribute.ReadCheck(inputData)
            ?? throw new ArgumentTransformationMetadataException(Message, new PSInvalidCastException(Message));
    }
}
