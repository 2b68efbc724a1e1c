using System.Management.Automation;
using System.Net;

namespace ConsulPets.Hosting;

/// <summary>
/// Accepts text for a SecureString, such as the property SecretID of a token that Consul has returned.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class SecureTextAttribute : ArgumentTransformationAttribute
{
    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData) =>
        (inputData is PSObject wrapped ? wrapped.BaseObject : inputData) switch
        {
            string text when string.IsNullOrWhiteSpace(text) => throw new ArgumentTransformationMetadataException(
                "The token is empty. Specify a value, or omit the parameter."
            ),
            string text => new NetworkCredential(string.Empty, text.Trim()).SecurePassword,
            _ => inputData,
        };
}
