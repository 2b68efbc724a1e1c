using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>The probe that decides when a server counts for its disruption budget.</summary>
internal static class ReadinessProbe
{
    private const string Secrets = $"{PetSetVolumes.SecretsFolder}/{SecretNames.ConfigurationEntry}";
    private const string TokenFiles = $"{Secrets} /consul/config/*.json /consul/userconfig/*/*.json";
    private const string PlainAddress = "http://127.0.0.1:8500";

    // Some clusters, such as AKS, give each Pod these variables.
    private const string WithoutProxy = "unset http_proxy https_proxy all_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY\n";

    /// <summary>Makes a probe look like that of a set from before version 0.5, if the other one is from then.</summary>
    public static void MatchAge(JsonNode probe, JsonElement other)
    {
        if (other.Texts("exec", "command").LastOrDefault()?.StartsWith(WithoutProxy, StringComparison.Ordinal) == false)
        {
            probe["exec"]!["command"]![2] = ((string)probe["exec"]!["command"]![2]!).Replace(
                WithoutProxy,
                null,
                StringComparison.Ordinal
            );
        }
    }

    /// <summary>Returns the probe of a set from parameters.</summary>
    public static JsonObject For(PetSetSpecification specification)
    {
        // The Alpine image has wget and curl, and the UBI image has curl. The wget of Alpine does not verify
        // certificates.
        string name = PodTemplate.ServerName(specification);
        string tls =
            $"--cacert {PetSetVolumes.SecretsFolder}/{SecretNames.CACertificateEntry} --resolve {name}:8501:127.0.0.1 ";
        string address = specification.Security.Tls ? $"https://{name}:8501" : PlainAddress;
        if (specification.ReadyWhenVoting)
        {
            return Probe("-c", Voting(Request(address, specification.Security.Tls ? tls : string.Empty), Secrets));
        }

        // The probe of versions 0.1 to 0.3. Without a leader, the response is an empty string.
        string url = $"{address}/v1/status/leader";
        return Probe(
            "-ec",
            (specification.Security.Tls ? $"curl -s {tls}{url}" : $"(wget -q -O - {url} 2>/dev/null || curl -s {url})")
                + " | grep -E '\".+\"'"
        );
    }

    /// <summary>Returns a probe that waits for the vote, for the Consul container of any manifest.</summary>
    public static JsonObject For(ConsulPort port) => Probe("-c", Voting(Request(port), TokenFiles));

    /// <summary>Returns whether the probe reads JSON files in a folder or below it.</summary>
    public static bool SearchesForToken(string folder) =>
        folder.TrimEnd('/') is PetSetVolumes.SecretsFolder or "/consul/config"
        || folder.StartsWith("/consul/userconfig/", StringComparison.Ordinal);

    /// <summary>Returns whether a patch of version 0.4 asks only a port that has been turned off since.</summary>
    public static bool IsCutOff(JsonElement container, ApiPorts ports) =>
        container.Texts("startupProbe", "exec", "command").LastOrDefault() is { } script
        && script.Contains(ConsulContainer.Vote, StringComparison.Ordinal)
        && !script.Contains(AddressOf(ports.Port), StringComparison.Ordinal)
        && !(
            ports.Tls is { } tls && script.Contains(AddressOf(new(Uri.UriSchemeHttps, tls)), StringComparison.Ordinal)
        );

    /// <summary>
    /// Returns a strategic merge patch for a set of another tool. Such a tool restores its readiness probe, but keeps a
    /// startup probe, which it does not set.
    /// </summary>
    public static JsonObject Patch(ObservedWorkload workload, string container, ConsulPort port)
    {
        // The patch outlives the tool's changes, which can turn TLS on or off. So the probe also tries the default port
        // of the other protocol.
        ConsulPort other =
            port.Scheme == Uri.UriSchemeHttps ? new(Uri.UriSchemeHttp, 8500) : new(Uri.UriSchemeHttps, 8501);
        JsonObject probe = Probe("-c", Voting($"{Request(port)} || {Request(other)}", TokenFiles));

        // A server can wait for a leader for any time, and a restart would not help it.
        probe["failureThreshold"] = int.MaxValue;
        var pod = new JsonObject
        {
            ["containers"] = new JsonArray(new JsonObject { ["name"] = container, ["startupProbe"] = probe }),
        };
        return PodTemplateEditor.Patch(workload, new JsonObject { ["spec"] = pod });
    }

    private static string Voting(string request, string tokenFiles) =>
        WithoutProxy
        + ShellScript
            .Command("ready-when-voting.sh")
            .Replace("@TOKEN_FILES@", tokenFiles, StringComparison.Ordinal)
            .Replace("@VOTE@", ConsulContainer.Vote, StringComparison.Ordinal)
            .Replace("@REQUEST@", request, StringComparison.Ordinal);

    private static string Request(ConsulPort port) =>
        Request(AddressOf(port), port.Scheme == Uri.UriSchemeHttps ? "-k " : string.Empty);

    private static string Request(string address, string options)
    {
        string urls = $"{address}/v1/status/leader {address}/v1/agent/self";
        string? fallback = options.Length == 0 ? $" 2>/dev/null || wget -q -O - {urls} 2>/dev/null" : null;
        return $"echo \"X-Consul-Token: $RECOVERY\" | curl -s -H @- {options}{urls}{fallback}";
    }

    private static string AddressOf(ConsulPort port) =>
        FormattableString.Invariant($"{port.Scheme}://127.0.0.1:{port.Number}");

    private static JsonObject Probe(string option, string script) =>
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
