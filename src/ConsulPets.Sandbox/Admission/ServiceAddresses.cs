using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Admission;

/// <summary>Allocates the addresses of Services: <c>127.B.200.1</c> to <c>127.B.249.254</c>.</summary>
/// <param name="block">The second byte of all addresses, which differs between the sandboxes on a machine.</param>
internal sealed class ServiceAddresses(byte block)
{
    private const int FirstNetwork = 200;
    private const int NetworkCount = 50;
    private const int HostsPerNetwork = 254;

    private int lastIndex = -1;

    /// <summary>The fields of a Service that are allocated unless the manifest has them.</summary>
    internal static string[] Fields { get; } = ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"];

    /// <exception cref="ApiException">All addresses are in use.</exception>
    internal void Allocate(JsonObject service, IReadOnlyList<StoredObject> services)
    {
        JsonObject spec = service.GetOrAddObject("spec");
        if (spec.GetString("type") == "ExternalName")
        {
            return;
        }

        spec["clusterIP"] ??= TakeNextAddress([
            .. services.Select(static otherService => otherService.Json.GetString("spec", "clusterIP")),
        ]);
        spec["clusterIPs"] ??= new JsonArray(spec.GetString("clusterIP"));
        spec["ipFamilies"] ??= new JsonArray("IPv4");
        spec["ipFamilyPolicy"] ??= "SingleStack";
    }

    // The counter gives different addresses to two Services that are created at once, before either is stored.
    private string TakeNextAddress(HashSet<string?> usedAddresses)
    {
        for (int attempt = 0; attempt < NetworkCount * HostsPerNetwork; attempt++)
        {
            uint index = (uint)Interlocked.Increment(ref lastIndex) % (NetworkCount * HostsPerNetwork);
            string address = string.Create(
                CultureInfo.InvariantCulture,
                $"127.{block}.{FirstNetwork + (index / HostsPerNetwork)}.{1 + (index % HostsPerNetwork)}"
            );
            if (!usedAddresses.Contains(address))
            {
                return address;
            }
        }

        throw new ApiException(
            500,
            "InternalError",
            "Internal error occurred: failed to allocate a serviceIP: range is full"
        );
    }
}
