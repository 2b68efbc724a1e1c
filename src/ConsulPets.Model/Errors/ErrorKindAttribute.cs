using System.Reflection;

namespace ConsulPets;

/// <summary>Declares the kind of an <see cref="ErrorId"/>.</summary>
/// <param name="kind">The kind.</param>
[AttributeUsage(AttributeTargets.Field)]
internal sealed class ErrorKindAttribute(ErrorKind kind) : Attribute
{
    public ErrorKind Kind => kind;

    public static ErrorKind GetKind(ErrorId id) =>
        typeof(ErrorId).GetField(id.ToString())!.GetCustomAttribute<ErrorKindAttribute>()!.Kind;
}
