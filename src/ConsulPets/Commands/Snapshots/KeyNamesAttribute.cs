using System.Management.Automation;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

/// <summary>
/// Turns each object from Get-ConsulSnapshotKey into a pattern for exactly its key. As text, its name could contain
/// wildcards.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class KeyNamesAttribute : ArgumentTransformationAttribute
{
    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData) =>
        LanguagePrimitives.GetEnumerable(inputData) is { } items
            ? items.Cast<object?>().Select(ToPattern).ToArray()
            : ToPattern(inputData);

    // Objects from jobs and from Select-Object have other types.
    private static object? ToPattern(object? item)
    {
        if (item is null)
        {
            return null;
        }

        object? key = PSObject.AsPSObject(item).Properties[nameof(ConsulSnapshotKey.Key)]?.Value;
        return key is string name ? KeyPattern.Escape(name) : item;
    }
}
