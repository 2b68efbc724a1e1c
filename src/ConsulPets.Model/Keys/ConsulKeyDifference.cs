using ConsulPets.Keys;

namespace ConsulPets;

/// <summary>What an import does with a key.</summary>
internal enum ConsulKeyChange
{
    /// <summary>The key is only in the folder or the file.</summary>
    Added,

    /// <summary>The key has another value or other flags in Consul.</summary>
    Changed,

    /// <summary>The key is only in Consul, and an import with -Prune deletes it.</summary>
    Removed,
}

/// <summary>A key that differs from a folder or a file. It has no values, so that a pipeline can publish it.</summary>
public class ConsulKeyDifference
{
    private readonly DataLocation location;

    internal ConsulKeyDifference(KeyDifference difference, DataLocation location)
    {
        this.location = location;
        Key = difference.Edit.Name;
        Change = difference.Change.ToString();
        Size = difference.Edit.Value?.Length;
        CurrentSize = difference.CurrentSize;
    }

    /// <summary>The full name.</summary>
    public string Key { get; }

    /// <summary>What an import does with the key: Added, Changed, or Removed.</summary>
    public string Change { get; }

    /// <summary>The size of the value in the folder or the file, in bytes. Null for a removed key.</summary>
    public int? Size { get; }

    /// <summary>The size of the value in Consul, in bytes. Null for an added key.</summary>
    public int? CurrentSize { get; }

    /// <inheritdoc cref="ConsulKey.PetSet"/>
    public string? PetSet => location.PetSet;

    /// <inheritdoc cref="ConsulKey.Address"/>
    public string? Address => location.Address;

    /// <inheritdoc cref="ClusterObject.Namespace"/>
    public string? Namespace => location.Namespace;

    /// <inheritdoc cref="ClusterObject.Context"/>
    public string? Context => location.Context;

    /// <inheritdoc cref="ClusterObject.KubeConfig"/>
    public string? KubeConfig => location.KubeConfig;

    /// <summary>Returns the change and the name, with escaped control characters.</summary>
    public override string ToString() => $"{Change}: {new KeyEntry(Key, [])}";
}

/// <summary>A key that differs from a folder or a file, with the lines that differ.</summary>
public sealed class ConsulKeyLineDifference : ConsulKeyDifference
{
    internal ConsulKeyLineDifference(KeyDifference difference, DataLocation location)
        : base(difference, location) => Lines = difference.Lines;

    /// <summary>The lines that an import removes (-) and adds (+), without the secrets that were recognized.</summary>
    public IReadOnlyList<string> Lines
    {
        get;
        private init => field = new ResultList<string>(value);
    }
}
