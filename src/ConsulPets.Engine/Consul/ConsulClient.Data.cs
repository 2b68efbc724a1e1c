using System.Globalization;
using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <content>A server's own copy of the data. A snapshot would show it too, but makes a gap in that copy permanent.</content>
internal sealed partial class ConsulClient
{
    /// <summary>Returns the index of the last entry that Raft has handed over to the data store, and whether entries are still waiting there.</summary>
    public async Task<(long Index, bool IsBusy)> AppliedAsync(CancellationToken cancellationToken)
    {
        JsonElement raft = (await GetAsync("v1/agent/self", "agent:read", cancellationToken)).Find("Stats", "raft") ?? default;
        _ = long.TryParse(raft.Text("applied_index"), CultureInfo.InvariantCulture, out long index);
        return (index, raft.Text("fsm_pending") is not ("" or "0"));
    }

    /// <summary>Returns a list from the server's own copy, with the index of its last change.</summary>
    /// <exception cref="ConsulPetsException">ConsulResultsFiltered, ConsulPermissionDenied, and others.</exception>
    public async Task<(JsonElement List, long? Index)> OwnListAsync(string path, bool inAllNamespaces, CancellationToken cancellationToken)
    {
        const string Permission = "node:read and service:read";
        ConsulResponse response = await ListAsync($"{path}?stale{(inAllNamespaces ? "&ns=*" : null)}", Permission, cancellationToken);
        return response.IsFiltered
            ? throw new ConsulPetsException(
                ErrorId.ConsulResultsFiltered,
                "The token cannot read all nodes and services.",
                $"Use -Token to specify an ACL token with the permission {Permission}.",
                Name
            )
            : (Json(response), response.Index);
    }
}
