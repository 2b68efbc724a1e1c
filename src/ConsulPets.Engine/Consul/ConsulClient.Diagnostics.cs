using System.Runtime.CompilerServices;
using System.Text.Json;

namespace ConsulPets.Engine.Consul;

internal sealed partial class ConsulClient
{
    /// <summary>Returns the requests for the agent's own state, each with a name. They work without a leader.</summary>
    public IEnumerable<(string Name, Task<JsonElement> Response)> ReadState(CancellationToken cancellationToken) =>
        [
            ("agent", GetAsync("v1/agent/self", "agent:read", cancellationToken)),
            ("metrics", GetAsync("v1/agent/metrics", "agent:read", cancellationToken)),
            ("members", GetAsync("v1/agent/members", "node:read", cancellationToken)),
            ("members-wan", GetAsync("v1/agent/members?wan=1", "node:read", cancellationToken)),
            ("raft", GetAsync("v1/operator/raft/configuration?stale", "operator:read", cancellationToken)),
            (
                "autopilot-configuration",
                GetAsync("v1/operator/autopilot/configuration?stale", "operator:read", cancellationToken)
            ),
        ];

    public async Task<JsonElement> ReadHealthReportAsync(CancellationToken cancellationToken) =>
        ParseJson(await RequestAutopilotHealthAsync(cancellationToken));

    /// <summary>Returns the dates of the license of Consul Enterprise. Null if the agent has none.</summary>
    public async Task<(DateTimeOffset Expires, DateTimeOffset? Terminates)?> FindLicenseAsync(
        CancellationToken cancellationToken
    )
    {
        JsonElement response = await GetAsync("v1/operator/license?stale", "none", cancellationToken);
        JsonElement license = response.Find("License") ?? default;

        // Go's zero time means never.
        DateTimeOffset? terminates =
            license.Time("termination_time") is { Year: > 1 } time && !license.Is("ignore_termination") ? time : null;
        return license.Time("expiration_time") is { Year: > 1 } expires ? (expires, terminates) : null;
    }

    /// <summary>Returns the setting <c>log_level</c>.</summary>
    public async Task<string> ReadLogLevelAsync(CancellationToken cancellationToken)
    {
        JsonElement self = await GetAsync("v1/agent/self", "agent:read", cancellationToken);
        return self.TextOrNull("DebugConfig", "Logging", "LogLevel") ?? self.Text("DebugConfig", "LogLevel");
    }

    /// <summary>Returns the lines that the agent logs from now on, whatever its own log level is.</summary>
    public async IAsyncEnumerable<string> MonitorAsync(
        string level,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"v1/agent/monitor?loglevel={level}");

        // A compressed stream cannot always be read to its end.
        request.Headers.AcceptEncoding.ParseAdd("gzip;q=0");
        using HttpResponseMessage response = await agent.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            AgentConnection.IdleTimeout,
            cancellationToken
        );
        if (!response.IsSuccessStatusCode)
        {
            ConsulResponse failure = await ReadResponseAsync(response, cancellationToken);
            EnsureSuccess(failure, "agent:read");
        }

        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancellationToken));
        while (await reader.ReadLineAsync(cancellationToken) is { } line)
        {
            yield return line;
        }
    }
}
