using System.Management.Automation;
using System.Net;

namespace ConsulPets.Hosting;

/// <summary>
/// Accepts text for a SecureString, such as the property SecretID of a token that Consul has returned.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class SecureTextAttribute : ArgumentTransformationAttribute
{
    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData)
    {
        object? value = inputData is PSObject wrapper ? wrapper.BaseObject : inputData;
        if (value is not string text)
        {
            return inputData;
        }

        if (string.IsNullOrWhiteSpace(text))
        {
            throw new ArgumentTransformationMetadataException(
                "The token is empty. Specify a value, or omit the parameter."
            );
        }

        return new NetworkCredential(string.Empty, text.Trim()).SecurePassword;
    }
}
