namespace ConsulPets.Security;

/// <summary>How DNS queries get their permissions.</summary>
internal enum DnsMethod
{
    /// <summary>Consul's DNS token, in the Secret with the settings of the servers.</summary>
    Settings,

    /// <summary>Consul's DNS token, on the volume of each server, because another tool owns the settings.</summary>
    Volumes,

    /// <summary>The anonymous token, which HTTP requests without a token use too.</summary>
    Anonymous,
}

/// <summary>What New-ConsulToken says about each <see cref="DnsMethod"/>.</summary>
internal static class DnsRules
{
    public const string AnonymousQuestion =
        "These servers cannot keep a token for DNS alone. Let the anonymous token read all nodes and services? "
        + "Everyone who can reach the HTTP API can then list them too.";

    public static ConsulPetStep GetStep(DnsMethod method, ObservedWorkload workload) =>
        method == DnsMethod.Anonymous
            ? new("add the policy to the anonymous token of", workload.Name, "HTTP requests without a token get it too")
            : new("answer DNS queries with the token on all servers of", workload.Name, "without a restart");

    public static string DescribeResult(DnsMethod method, ObservedWorkload workload)
    {
        string result = $"The servers of {workload.FullName} answer DNS queries.";
        string source = workload.IsFromChart ? "set the chart's value dns.enabled=true" : "set 'acl.tokens.dns'";
        return method switch
        {
            DnsMethod.Anonymous => $"{result} HTTP requests without a token can list the nodes and services too.",
            DnsMethod.Volumes => $"{result} Each server has the token on its volume. "
                + $"Run the command again after a server gets a new volume, or {source}.",
            _ => result,
        };
    }
}
