namespace ConsulPets.Security;

/// <summary>How DNS queries get their permissions.</summary>
internal enum DnsMethod
{
    /// <summary>Consul's DNS token, in the Secret with the settings of the servers.</summary>
    Settings,

    /// <summary>The anonymous token, which HTTP requests without a token use too.</summary>
    Anonymous,
}

/// <summary>What New-ConsulToken says about each <see cref="DnsMethod"/>.</summary>
internal static class DnsRules
{
    public const string AnonymousQuestion =
        "The command cannot store a token for DNS alone, because Consul is older than 1.17 or another tool owns its "
        + "settings. Let the anonymous token read all nodes and services instead? "
        + "Everyone who can reach the HTTP API can then list them too.";

    public static ConsulPetStep GetStep(DnsMethod method, ObservedWorkload workload) =>
        method == DnsMethod.Anonymous
            ? new("add the policy to the anonymous token of", workload.Name, "HTTP requests without a token get it too")
            : new("answer DNS queries with the token on all servers of", workload.Name, "without a restart");

    public static string DescribeResult(DnsMethod method, ObservedWorkload workload)
    {
        string result = $"The servers of {workload.FullName} answer DNS queries.";
        return method == DnsMethod.Anonymous
            ? $"{result} HTTP requests without a token can list the nodes and services too."
            : result;
    }
}
