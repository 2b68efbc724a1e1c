using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <summary>Explains the loop for several contexts, where PowerShell would only report a failed conversion.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class OneContextAttribute : ArgumentTransformationAttribute
{
    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData) =>
        inputData is not null && ManifestInput.Unwrap(inputData) is Array { Length: > 1 }
            ? throw new ArgumentTransformationMetadataException(
                "A command uses one context. For several, run it in a loop, for example: "
                    + "'east', 'west' | ForEach-Object { Get-ConsulPetSet -Context $_ }"
            )
            : inputData;
}
