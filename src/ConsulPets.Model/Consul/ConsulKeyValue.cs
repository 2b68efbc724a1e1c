using System.Text;
using System.Text.Unicode;

namespace ConsulPets;

/// <summary>A key in Consul's key/value store. Its value can be a secret.</summary>
public abstract class ConsulKeyValue
{
    private readonly KeyEntry entry;

    private protected ConsulKeyValue(KeyEntry entry) => this.entry = entry;

    /// <summary>The full name.</summary>
    public string Key => entry.Name;

    /// <summary>The value as text. Null if it is not UTF-8.</summary>
    public string? Value => Utf8.IsValid(entry.Value) ? Encoding.UTF8.GetString(entry.Value) : null;

    /// <summary>The size of the value in bytes.</summary>
    public int Size => entry.Value.Length;

    /// <summary>The number that a client stored with the value.</summary>
    public ulong Flags => entry.Flags;

    /// <summary>The Raft index of the last change.</summary>
    public long ModifyIndex => entry.Index;

    /// <summary>Whether a session holds the key as a lock.</summary>
    public bool IsLocked => entry.IsLocked;

    /// <summary>The namespace in Consul Enterprise, otherwise <c>default</c>.</summary>
    public string ConsulNamespace => entry.Scope.Namespace;

    /// <summary>The admin partition in Consul Enterprise, otherwise <c>default</c>.</summary>
    public string ConsulPartition => entry.Scope.Partition;

    internal KeyEntry Entry => entry;

    /// <summary>Returns the exact value.</summary>
    public byte[] GetBytes() => [.. entry.Value];

    /// <summary>Returns the name with escaped control characters.</summary>
    public override string ToString() => entry.ToString();
}
