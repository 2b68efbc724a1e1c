using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Says what an error in the log of a Pod means, where a table or the address in the error shows it.</summary>
internal static partial class ComplaintRules
{
    private const string Runbook = "docs/runbooks/connect-applications.md";

    /// <summary>Returns full sentences with the cure. Null if the line must speak for itself.</summary>
    public static string? Explain(LogLine line, PodState pod, PetSetObservation set) =>
        pod.IsLostAgent ? LineMeanings.FindCureForAgent(line, set.Consul?.Datacenter) : ExplainAddress(line, pod, set);

    private static string? ExplainAddress(LogLine line, PodState pod, PetSetObservation set)
    {
        Match match = ConsulAddressPattern().Match(line.Text);
        if (!match.Success || !ConnectionErrorPattern().IsMatch(line.Text))
        {
            return null;
        }

        string host = match.Groups["host"].Value;
        string port = match.Groups["port"].Value;
        string subject = $"It tries Consul's port at {host}:{port}";
        bool mayHaveAgents = set.HasClientAgents || !AgentPodRules.ShowsAllMembers(set);
        string cure = mayHaveAgents
            ? $"Use the address of a client agent ({Runbook})."
            : $"Run client agents, and use their address ({Runbook}).";

        // On the network of its node, a Pod has the address of that node.
        bool isLocal = host is "localhost" or "127.0.0.1" or "[::1]" || IsHost(pod.Address);
        if (IsHost(pod.NodeAddress) || (isLocal && pod.Address is not null && pod.Address == pod.NodeAddress))
        {
            return mayHaveAgents
                ? $"{subject}, which is its node, where no agent answers on this host port."
                : $"{subject}, which is its node, where no agent runs. {cure}";
        }

        if (isLocal)
        {
            return pod.HasAgent
                ? $"{subject}, which is this Pod, but its agent does not answer there."
                : $"{subject}, but this Pod has no agent. {cure}";
        }

        return set.Pods.FirstOrDefault(server => IsHost(server.PodIP)) is { } server
            ? $"{subject}, which is {server.Name}."
            : null;

        bool IsHost(string? text) => NetworkAddress.Parse(text) is { } address && address == NetworkAddress.Parse(host);
    }

    // Go, Java, and Node.js write "host:port", Python "host', port=", and curl "host port ".
    [GeneratedRegex(
        @"(?<host>\blocalhost|\b\d{1,3}(\.\d{1,3}){3}|\[[0-9a-f:]+\])(:|', port=| port )(?<port>850[0-3])\b"
    )]
    private static partial Regex ConsulAddressPattern();

    [GeneratedRegex(
        "connection refused|ECONNREFUSED|failed to connect|dial tcp [^ ]+ i/o timeout",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex ConnectionErrorPattern();
}
