using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>
/// What the container of a helper Pod asks for. Each method receives the Consul container of a server.
/// </summary>
internal static class HelperResources
{
    /// <summary>Returns what a shell with small tools needs, for example to copy a file or to resolve a name.</summary>
    public static JsonObject CreateForShell(JsonElement server) => Create(server, ("100m", "250m"), ("32Mi", "64Mi"));

    /// <summary>Returns what rclone needs, or a command of Consul that loads no data.</summary>
    public static JsonObject CreateForProgram(JsonElement server) =>
        Create(server, ("100m", "500m"), ("128Mi", "256Mi"));

    /// <summary>
    /// Returns what a backup needs. It loads the data, so it has the limits of a server. Its requests are small,
    /// because the node of its volume can lack the resources for a second server.
    /// </summary>
    public static JsonObject CreateForBackup(JsonElement server)
    {
        var requests = new JsonObject { ["cpu"] = "100m", ["memory"] = "128Mi" };
        var limits = new JsonObject();
        foreach ((string resource, string limit) in server.Map("resources", "limits"))
        {
            limits[resource] = limit;
            decimal? requestAmount = Quantity.Parse((string?)requests[resource]);
            decimal? limitAmount = Quantity.Parse(limit);
            if (requestAmount is not null && limitAmount is not null && limitAmount.Value < requestAmount.Value)
            {
                requests[resource] = limit;
            }
        }

        return new JsonObject { ["requests"] = requests, ["limits"] = limits };
    }

    // A quota can require a value for local storage too.
    private static JsonObject Create(
        JsonElement server,
        (string Request, string Limit) cpu,
        (string Request, string Limit) memory
    )
    {
        JsonObject requests = server.Find("resources", "requests")?.Copy("ephemeral-storage") ?? [];
        JsonObject limits = server.Find("resources", "limits")?.Copy("ephemeral-storage") ?? [];
        (requests["cpu"], limits["cpu"]) = cpu;
        (requests["memory"], limits["memory"]) = memory;
        return new JsonObject { ["requests"] = requests, ["limits"] = limits };
    }
}
