namespace ConsulPets.Engine.Consul;

/// <summary>A list that each server can return from its own copy of the data.</summary>
/// <param name="Content">What the list contains, for messages.</param>
/// <param name="Items">Returns the items in one JSON element of the list.</param>
internal sealed record DataList(string Path, string Content, string Permission, Func<ReadOnlyMemory<byte>, (DataItem Item, DataVersion Version)[]> Items)
{
    /// <summary>Whether a comparison continues without the list if the token cannot read it.</summary>
    public bool IsOptional { get; init; }
}
