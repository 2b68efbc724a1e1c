using System.Net;
using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <param name="Addresses">The addresses of the instances in the catalog.</param>
internal sealed record DnsExpectation(IReadOnlyList<string> Addresses)
{
    /// <summary>Whether ACLs are known to hide no instance from this command.</summary>
    public bool IsComplete { get; init; } = true;

    /// <summary>Whether ACLs hide the service from requests without a token.</summary>
    public bool IsHidden { get; init; }

    /// <summary>Whether callers can use the mesh instead.</summary>
    public bool IsOptional { get; init; }

    public bool IsDomainKnown { get; init; } = true;

    /// <summary>Whether the user has asked for a name in DNS. Otherwise, callers can use Consul's API.</summary>
    public bool IsRequired { get; init; }
}

/// <summary>Compares what a Pod gets for the name of a service with the catalog.</summary>
internal static class DnsAnswerRules
{
    private const string Runbook = "docs/runbooks/connect-applications.md";

    public static CheckVerdict Check(TrafficPlan plan, ObservedTraffic traffic, DnsExpectation expectation)
    {
        if (plan.Name is null)
        {
            return CheckVerdict.Skipped("The name is not valid in DNS.");
        }

        if (traffic.Origin.LacksResolver)
        {
            return CheckVerdict.Skipped("Only the caller can ask its DNS server, which is on loopback.");
        }

        if (!traffic.Resolves(plan.Name))
        {
            return ExplainMissingAnswer(plan, traffic, expectation);
        }

        string answer =
            $"In {traffic.Origin}, {plan.Name} resolves to {Phrases.List(traffic.Results[plan.Name].Addresses)}";
        if (MatchesCatalog(plan.Name))
        {
            return CheckVerdict.Passed($"{answer}, which matches the catalog.");
        }

        if (!expectation.IsComplete || !expectation.Addresses.All(static address => IPAddress.TryParse(address, out _)))
        {
            return CheckVerdict.Skipped(
                $"{answer}. That cannot be compared, because instances have host names, or ACLs can hide some."
            );
        }

        var fault = CheckVerdict.Failed(
            $"Wrong answer: {answer}, but the catalog has {Phrases.List(expectation.Addresses)}."
        );
        string advice =
            $"'{plan.AbsoluteName}' with a final dot is right, so the search path or a host alias captures the "
            + $"name. Use the final dot, or remove what captures it, such as a Service named '{plan.Domain}'.";
        return MatchesCatalog(plan.AbsoluteName) ? fault.Append(advice) : fault.AddUnknownCause();

        // One match is enough, because an instance can also have an address of the other IP family.
        bool MatchesCatalog(TrafficTarget name) =>
            traffic.Results[name].Addresses.Intersect(expectation.Addresses.Select(Normalize)).Any();
    }

    /// <summary>Explains a name without an answer if the Pod also gets none for the names of Kubernetes.</summary>
    public static CheckVerdict DescribeMissingClusterDns(string problem, TrafficOrigin origin) =>
        ConnectionRules.DescribeBlocked(
            $"{problem} Neither does {TrafficTarget.ClusterName}, so the DNS of the cluster does not work there.",
            origin
        );

    private static string Normalize(string host) =>
        IPAddress.TryParse(host, out IPAddress? address) ? address.ToString() : host;

    private static CheckVerdict ExplainMissingAnswer(
        TrafficPlan plan,
        ObservedTraffic traffic,
        DnsExpectation expectation
    )
    {
        string problem = $"In {traffic.Origin}, {plan.Name} does not resolve.";
        if (expectation.IsOptional)
        {
            return CheckVerdict.Skipped($"{problem} Callers in a mesh do not need that name.");
        }

        if (traffic.Resolves(plan.AbsoluteName))
        {
            return CheckVerdict.Failed(
                $"{problem} The search path ends the lookup too early. Use '{plan.AbsoluteName}' with a final dot."
            );
        }

        if (traffic.Resolves(plan.ServersName))
        {
            const string Hidden =
                "ACLs hide the service from queries without a token. Check that Consul's token for DNS can read it.";
            var fault = CheckVerdict.Failed($"{problem} Queries do reach Consul.");
            return expectation.IsHidden ? fault.Append(Hidden) : fault.AddUnknownCause();
        }

        if (!traffic.Resolves(TrafficTarget.ClusterName))
        {
            return DescribeMissingClusterDns(problem, traffic.Origin);
        }

        if (!expectation.IsDomainKnown)
        {
            return CheckVerdict.Skipped($"{problem} The servers can have another domain.");
        }

        string cause = expectation.IsHidden
            ? $"ACLs hide it from queries without a token, and the forwarding of '.{plan.Domain}' can be missing too"
            : $"The DNS of the cluster responds, but does not forward '.{plan.Domain}' to Consul";
        return expectation.IsRequired
            ? CheckVerdict.Failed($"{problem} {cause}. To set up DNS, see {Runbook}.")
            : CheckVerdict.Warning($"{problem} {cause}. If callers use DNS, see {Runbook}.");
    }
}
