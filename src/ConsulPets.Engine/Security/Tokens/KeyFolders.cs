using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Finds the names in permissions that lack the slash of a prefix, and therefore allow nothing.</summary>
internal static class KeyFolders
{
    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static async Task CheckAsync(ConsulClient agent, TokenRequest request, CancellationToken cancellationToken)
    {
        if (await FindAsync(agent, request, cancellationToken) is [var folder, ..])
        {
            throw TokenRules.RefuseFolder(folder).ToException(folder);
        }
    }

    /// <summary>Returns the names that are not keys, but have keys below them that the agent's token can see.</summary>
    public static async Task<string[]> FindAsync(
        ConsulClient agent,
        TokenRequest request,
        CancellationToken cancellationToken
    )
    {
        string[] keys = [.. request.ReadKeys.Union(request.WriteKeys)];

        // With both "shop" and "shop/", the user means both.
        string[] names = [.. keys.Where(key => !key.EndsWith('/') && !keys.Contains($"{key}/"))];
        bool[] areFolders = await Task.WhenAll(names.Select(IsFolderAsync));
        return [.. names.Where((_, index) => areFolders[index])];

        async Task<bool> IsFolderAsync(string name)
        {
            KeyLevel? level = await agent.FindKeyLevelAsync(name, null, cancellationToken);
            return level is not null && level.Names.Contains($"{name}/") && !level.Names.Contains(name);
        }
    }
}
