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
            ? items.Cast<object?>().Select(Pattern).ToArray()
            : Pattern(inputData);

    // Objects from jobs and from Select-Object have other types.
    private static object? Pattern(object? item) =>
        item is not null && PSObject.AsPSObject(item).Properties[nameof(ConsulSnapshotKey.Key)]?.Value is string name
            ? KeyPattern.Escape(name)
            : item;
}
