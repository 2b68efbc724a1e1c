using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>The probe that decides when a server counts for its disruption budget.</summary>
internal static class ReadinessProbe
{
    private const string SecretsFile = $"{PetSetVolumes.SecretsFolder}/{SecretNames.ConfigurationEntry}";
    private const string TokenFiles = $"{SecretsFile} /consul/config/*.json /consul/userconfig/*/*.json";
    private const string PlainAddress = "http://127.0.0.1:8500";

    // Some clusters, such as AKS, give each Pod these variables.
    private const string UnsetProxyLine = "unset http_proxy https_proxy all_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY\n";

    /// <summary>
    /// Removes the line that unsets the proxy variables if the live probe lacks it, as in sets from before version 0.5.
    /// </summary>
    public static void MatchLegacyScript(JsonNode probe, JsonElement liveProbe)
    {
        string? liveScript = liveProbe.Texts("exec", "command").LastOrDefault();
        if (liveScript is null || liveScript.StartsWith(UnsetProxyLine, StringComparison.Ordinal))
        {
            return;
        }

        JsonNode command = probe["exec"]!["command"]!;
        string script = (string)command[2]!;
        command[2] = script.Replace(UnsetProxyLine, null, StringComparison.Ordinal);
    }

    /// <summary>Returns the probe of a set from parameters.</summary>
    public static JsonObject Create(PetSetSpecification specification)
    {
        // The Alpine image has wget and curl, and the UBI image has curl. The wget of Alpine does not verify
        // certificates.
        string name = PodTemplate.GetTlsServerName(specification);
        string tlsOptions =
            $"--cacert {PetSetVolumes.SecretsFolder}/{SecretNames.CACertificateEntry} --resolve {name}:8501:127.0.0.1 ";
        string address = specification.Security.Tls ? $"https://{name}:8501" : PlainAddress;
        if (specification.ReadyWhenVoting)
        {
            string request = BuildRequest(address, specification.Security.Tls ? tlsOptions : string.Empty);
            return BuildExecProbe("-c", BuildVoterScript(request, SecretsFile));
        }

        // The probe of versions 0.1 to 0.3. Without a leader, the response is an empty string.
        string url = $"{address}/v1/status/leader";
        string leaderRequest = specification.Security.Tls
            ? $"curl -s {tlsOptions}{url}"
            : $"(wget -q -O - {url} 2>/dev/null || curl -s {url})";
        return BuildExecProbe("-ec", leaderRequest + " | grep -E '\".+\"'");
    }

    /// <summary>
    /// Returns a probe that waits until the server is a voter, for the Consul container of any manifest.
    /// </summary>
    public static JsonObject Create(ConsulPort port) =>
        BuildExecProbe("-c", BuildVoterScript(BuildRequest(port), TokenFiles));

    /// <summary>Returns whether the probe reads JSON files in a folder or below it.</summary>
    public static bool SearchesForToken(string folder) =>
        folder.TrimEnd('/') is PetSetVolumes.SecretsFolder or "/consul/config" or ChartRecoveryToken.Path
        || folder.StartsWith("/consul/userconfig/", StringComparison.Ordinal);

    /// <summary>
    /// Returns whether the startup probe from a patch of version 0.4 uses only a port that is now disabled.
    /// </summary>
    public static bool UsesOnlyDisabledPort(JsonElement container, ApiPorts ports)
    {
        string? script = container.Texts("startupProbe", "exec", "command").LastOrDefault();
        if (script is null || !script.Contains(ConsulContainer.VoterMarker, StringComparison.Ordinal))
        {
            return false;
        }

        bool usesApiPort = script.Contains(GetAddress(ports.Port), StringComparison.Ordinal);
        bool usesTlsPort =
            ports.Tls is { } tlsPort
            && script.Contains(GetAddress(new ConsulPort(Uri.UriSchemeHttps, tlsPort)), StringComparison.Ordinal);
        return !usesApiPort && !usesTlsPort;
    }

    /// <summary>Returns a strategic merge patch that adds <see cref="CreateStartupProbe"/>.</summary>
    public static JsonObject CreatePatch(ObservedWorkload workload, string container, ConsulPort port)
    {
        JsonObject probe = CreateStartupProbe(port, hasChartToken: false);
        var pod = new JsonObject
        {
            ["containers"] = new JsonArray(new JsonObject { ["name"] = container, ["startupProbe"] = probe }),
        };
        return PodTemplateEditor.CreatePatch(workload, new JsonObject { ["spec"] = pod });
    }

    /// <summary>
    /// Returns the probe for a set of another tool. Such a tool restores its readiness probe, but keeps a startup
    /// probe, which it does not set.
    /// </summary>
    /// <param name="hasChartToken">Whether a <see cref="ChartRecoveryToken"/> overrides all other tokens.</param>
    public static JsonObject CreateStartupProbe(ConsulPort port, bool hasChartToken)
    {
        // The probe outlives the tool's changes, which can turn TLS on or off. So the probe also tries the default port
        // of the other protocol.
        ConsulPort fallbackPort =
            port.Scheme == Uri.UriSchemeHttps ? new(Uri.UriSchemeHttp, 8500) : new(Uri.UriSchemeHttps, 8501);
        string request = $"{BuildRequest(port)} || {BuildRequest(fallbackPort)}";
        string tokenFiles = hasChartToken ? ChartRecoveryToken.Path : TokenFiles;
        JsonObject probe = BuildExecProbe("-c", BuildVoterScript(request, tokenFiles));

        // A server can wait for a leader for any time, and a restart would not help it.
        probe["failureThreshold"] = int.MaxValue;
        return probe;
    }

    private static string BuildVoterScript(string request, string tokenFiles) =>
        UnsetProxyLine
        + ShellScript
            .ReadWithoutComments("ready-when-voting.sh")
            .Replace("@TOKEN_FILES@", tokenFiles, StringComparison.Ordinal)
            .Replace("@VOTE@", ConsulContainer.VoterMarker, StringComparison.Ordinal)
            .Replace("@REQUEST@", request, StringComparison.Ordinal);

    private static string BuildRequest(ConsulPort port) =>
        BuildRequest(GetAddress(port), port.Scheme == Uri.UriSchemeHttps ? "-k " : string.Empty);

    private static string BuildRequest(string address, string options)
    {
        string urls = $"{address}/v1/status/leader {address}/v1/agent/self";
        string? fallback = options.Length == 0 ? $" 2>/dev/null || wget -q -O - {urls} 2>/dev/null" : null;
        return $"echo \"X-Consul-Token: $RECOVERY\" | curl -s -H @- {options}{urls}{fallback}";
    }

    private static string GetAddress(ConsulPort port) =>
        FormattableString.Invariant($"{port.Scheme}://127.0.0.1:{port.Number}");

    private static JsonObject BuildExecProbe(string option, string script) =>
        new()
        {
            ["exec"] = new JsonObject { ["command"] = new JsonArray("/bin/sh", option, script) },
            ["initialDelaySeconds"] = 2,
            ["periodSeconds"] = 3,
            ["timeoutSeconds"] = 5,
            ["failureThreshold"] = 2,
            ["successThreshold"] = 1,
        };
}
