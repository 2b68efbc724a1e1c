namespace ConsulPets.Services;

/// <summary>
/// States when a registration is whole: a sidecar has the instance that it names, and an instance from the injector has
/// its sidecar. Gateways, proxies that name no instance, and all other instances are whole on their own.
/// </summary>
internal static class SidecarPairs
{
    public static bool NeedsInstance(CatalogInstance proxy) => proxy.SidecarOf is not null;

    public static bool NeedsSidecar(CatalogInstance instance) => instance is { Pod: not null, Kind: "" };

    /// <summary>Returns the sidecars whose instance is missing. An ID is unique only on its node.</summary>
    public static IEnumerable<CatalogInstance> FindLoneSidecars(
        IEnumerable<CatalogInstance> proxies,
        IEnumerable<CatalogInstance> instances
    )
    {
        HashSet<(string, string)> ids = [.. instances.Select(static instance => (instance.Node, instance.Id))];
        return proxies.Where(proxy => NeedsInstance(proxy) && !ids.Contains((proxy.Node, proxy.SidecarOf!)));
    }

    public static string DescribeLoneSidecar(CatalogInstance sidecar) =>
        $"The sidecar '{sidecar.Id}' is registered on the node '{sidecar.Node}', "
        + $"but its instance '{sidecar.SidecarOf}' is not.";

    public static string DescribeLoneInstance(CatalogInstance instance) =>
        $"The instance '{instance.Id}' has no sidecar proxy in the catalog, so the mesh cannot reach it.";
}
