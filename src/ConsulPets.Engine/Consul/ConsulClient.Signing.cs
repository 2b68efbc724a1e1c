using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <content>Requests that show whether the CA of the service mesh signs.</content>
internal sealed partial class ConsulClient
{
    /// <summary>Returns the configuration of the mesh CA; null if the mesh is off.</summary>
    public async Task<MeshCASettings?> FindMeshCASettingsAsync(CancellationToken cancellationToken) =>
        await IsMeshOffAsync(cancellationToken)
            ? null
            : MeshCAJson.ParseSettings(
                await GetAsync("v1/connect/ca/configuration", "operator:write", cancellationToken)
            );

    /// <summary>Requests a certificate for a service, and discards it with its key.</summary>
    /// <param name="service">A name that the server has no certificate for, because it would return that one.</param>
    /// <param name="hasAcls">False if the ACLs are known to be off.</param>
    public async Task<SigningAttempt> RequestCertificateAsync(
        string service,
        bool hasAcls,
        CancellationToken cancellationToken
    )
    {
        var denial = new SigningAttempt(
            SigningResult.Denied,
            $"the token lacks service:write for the prefix '{SigningAttempt.ServicePrefix}'"
        );

        // A denied request would appear as a failed renewal in the server's log and metrics.
        if (hasAcls && await AuthorizeServiceAsync(service, "write", cancellationToken) is false)
        {
            return denial;
        }

        string path = $"v1/agent/connect/ca/leaf/{service}";
        ProbeResponse response = await SendProbeAsync(HttpMethod.Get, path, null, cancellationToken);
        if (response.Error is not null)
        {
            // A server that has stopped, or that waits for a leader, does not respond either.
            ProbeResponse leader = await SendProbeAsync(HttpMethod.Get, "v1/status/leader", null, cancellationToken);
            bool hasLeader = leader.Status == 200 && leader.Text.Contains(':', StringComparison.Ordinal);
            return hasLeader && response.Error.InnerException is OperationCanceledException
                ? new(SigningResult.TimedOut)
                : new(SigningResult.NotAsked, $"{Name} did not respond");
        }

        if (AgentConnection.IsEndpointBlocked(response.Text))
        {
            return new(SigningResult.Denied, "'http_config.block_endpoints' blocks the request");
        }

        return response.Status switch
        {
            200 when response.Text.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal) => new(SigningResult.Signed),
            200 => new(SigningResult.Failed, "a response without a certificate"),
            401 or 403 => denial,
            404 => new(SigningResult.Denied, $"{Name} does not have the endpoint"),
            _ => new(SigningResult.Failed, SecretPatterns.Hide(JoinLines(response.Text))),
        };

        static string JoinLines(string text) =>
            string.Join(' ', text.Split([' ', '\t', '\n'], StringSplitOptions.RemoveEmptyEntries));
    }

    /// <summary>Returns how many certificates the CA has signed in ten seconds; null without metrics.</summary>
    public async Task<int?> CountRecentCertificatesAsync(CancellationToken cancellationToken)
    {
        // Each certificate is an entry in Raft, which each server applies.
        JsonElement metrics = await GetAsync("v1/agent/metrics", "agent:read", cancellationToken);
        int count = metrics
            .Items("Samples")
            .Where(static sample => sample.Text("Name").EndsWith(".fsm.ca.leaf", StringComparison.Ordinal))
            .Sum(static sample => sample.Count("Count"));
        return count > 0 || metrics.Items("Gauges").Any() ? count : null;
    }

    /// <summary>Returns whether the token has an access to a service; null if Consul does not report that.</summary>
    /// <param name="access">"read" or "write".</param>
    public async Task<bool?> AuthorizeServiceAsync(string service, string access, CancellationToken cancellationToken)
    {
        var permission = new
        {
            Resource = "service",
            Segment = service,
            Access = access,
        };
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(new[] { permission });
        ProbeResponse response = await SendProbeAsync(
            HttpMethod.Post,
            "v1/internal/acl/authorize",
            body,
            cancellationToken
        );
        string text = response.Text.Replace(" ", string.Empty, StringComparison.Ordinal);
        bool hasDecision = response.Status == 200 && text.Contains("\"Allow\":", StringComparison.Ordinal);
        return hasDecision ? text.Contains("\"Allow\":true", StringComparison.Ordinal) : null;
    }
}
