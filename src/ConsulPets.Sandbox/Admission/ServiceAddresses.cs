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
    private const int Networks = 50;
    private const int Hosts = 254;

    private int last = -1;

    /// <summary>The fields of a Service that are allocated unless the manifest has them.</summary>
    internal static string[] Fields { get; } = ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"];

    /// <exception cref="ApiException">All addresses are in use.</exception>
    internal void Allocate(JsonObject service, IReadOnlyList<StoredObject> services)
    {
        JsonObject spec = service.Make("spec");
        if (spec.Text("type") == "ExternalName")
        {
            return;
        }

        spec["clusterIP"] ??= Next([.. services.Select(static other => other.Json.Text("spec", "clusterIP"))]);
        spec["clusterIPs"] ??= new JsonArray(spec.Text("clusterIP"));
        spec["ipFamilies"] ??= new JsonArray("IPv4");
        spec["ipFamilyPolicy"] ??= "SingleStack";
    }

    // Counting up keeps Services apart that are created at the same time, before either is stored.
    private string Next(HashSet<string?> used)
    {
        for (int attempt = 0; attempt < Networks * Hosts; attempt++)
        {
            uint index = (uint)Interlocked.Increment(ref last) % (Networks * Hosts);
            string address = string.Create(
                CultureInfo.InvariantCulture,
                $"127.{block}.{FirstNetwork + (index / Hosts)}.{1 + (index % Hosts)}"
            );
            if (!used.Contains(address))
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
