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
        "Consul before 1.17 has no token for DNS alone. Let the anonymous token read all nodes and services instead? "
        + "Everyone who can reach the HTTP API can then list them too.";

    /// <summary>Returns the refusal for servers that can have a token for DNS, in settings of another tool.</summary>
    public static PlanRefusal RefuseOtherSettings(ObservedWorkload workload)
    {
        var request = new TokenRequest("dns") { Purpose = ConsulTokenPurpose.Dns };
        string rules = request.FormatRules().ReplaceLineEndings(" ");
        var advice = new Advice(string.Empty);
        if (workload.IsFromChart)
        {
            advice +=
                "If the chart manages the ACLs, upgrade the Helm release with the value dns.enabled=true. "
                + "The chart then lets every request without a token list nodes and services. "
                + "The following steps avoid that. ";
        }

        advice += Advice.Run(
            "To create a token for DNS",
            $"New-ConsulToken dns {workload.Name} -Rules {rules} -SecretNamespace {workload.Namespace}"
        );
        advice +=
            $"\nThen copy the entry '{TokenNames.TokenEntry}' of the Secret 'consul-dns' to the setting "
            + "'acl.tokens.dns', in a file that the servers load from a Secret, and restart the servers.";
        return new PlanRefusal(
            ErrorId.ServerConfigNotManaged,
            $"The command cannot store a token for DNS, because another tool owns the settings of '{workload.Name}'. "
                + "Nothing was changed.",
            advice
        );
    }

    public static PlanRefusal ReportOutdatedServers(ObservedWorkload workload, string tokenName, string[] servers) =>
        new(
            ErrorId.PetSetNotStable,
            "The running servers answer DNS queries. These servers do not run, and keep a revoked token, "
                + $"so their DNS queries will fail: {Phrases.List(servers)}.",
            Advice.Run("When these servers run again", $"New-ConsulToken {tokenName} {workload.Name} -For Dns")
        );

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
