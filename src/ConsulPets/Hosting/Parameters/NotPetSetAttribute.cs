using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <summary>
/// Refuses a pet set object for a text parameter. As text, it would lose its cluster, and could name a pet set in
/// another one.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class NotPetSetAttribute : ArgumentTransformationAttribute
{
    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData)
    {
        if (inputData is not null && PSObject.AsPSObject(inputData).TypeNames.Any(IsPetSet))
        {
            throw new ArgumentTransformationMetadataException(
                "To pass a ConsulPets.ConsulPetSet object or a session, specify -PetSet before it."
            );
        }

        return inputData;
    }

    // Objects from jobs have a prefix.
    private static bool IsPetSet(string type) =>
        type.Split('.')[^1] is nameof(ConsulPetSet) or nameof(ConsulSession) or nameof(PetSetReference);
}
