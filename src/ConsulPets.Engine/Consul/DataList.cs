using System.Security.Cryptography;

namespace ConsulPets.Engine.Consul;

/// <summary>A list that each server can return from its own copy of the data.</summary>
/// <param name="Description">What the list contains, for messages.</param>
/// <param name="ParseItems">Returns the items in one JSON element of the list.</param>
internal sealed record DataList(
    string Path,
    string Description,
    string Permission,
    Func<ReadOnlyMemory<byte>, (DataItem Item, DataVersion Version)[]> ParseItems
)
{
    /// <summary>Whether a comparison continues without the list if the token cannot read it.</summary>
    public bool IsOptional { get; init; }

    /// <summary>
    /// Whether the path has the name of a key. Each version of Consul has other rules for such names.
    /// </summary>
    public bool HasKeyInPath { get; init; }

    /// <summary>The namespace of Consul Enterprise to which the list is limited.</summary>
    public string? Namespace { get; init; }

    /// <summary>Returns the estimated size of the response.</summary>
    public Func<DataSizes, long> EstimateBytes { get; init; } = static sizes => sizes.UncountedList;

    /// <summary>
    /// Returns a list that parses equal elements only once. Most nodes are the same on all servers, and parsing takes
    /// longer than reading.
    /// </summary>
    public DataList WithParseCache()
    {
        var itemsByHash = new Dictionary<string, (DataItem, DataVersion)[]>();
        return this with { ParseItems = ParseOnce };

        (DataItem, DataVersion)[] ParseOnce(ReadOnlyMemory<byte> json)
        {
            string hash = Convert.ToHexString(SHA256.HashData(json.Span));
            if (!itemsByHash.TryGetValue(hash, out (DataItem, DataVersion)[]? items))
            {
                items = ParseItems(json);
                itemsByHash[hash] = items;
            }

            return items;
        }
    }

    /// <summary>Returns the list of the items that match all filters.</summary>
    public DataList Where(params string[] filters)
    {
        if (filters.Length == 0)
        {
            return this;
        }

        string filter = Uri.EscapeDataString(string.Join(" and ", filters));
        return this with { Path = $"{Path}?filter={filter}" };
    }
}
