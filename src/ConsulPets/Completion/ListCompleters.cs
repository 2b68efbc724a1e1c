using System.Collections;
using System.Management.Automation;
using System.Management.Automation.Language;
using ConsulPets.Diagnostics;
using ConsulPets.Services;

namespace ConsulPets.Completion;

/// <summary>Completes values from a fixed list.</summary>
public abstract class ListCompleter(IEnumerable<string> values) : IArgumentCompleter
{
    public IEnumerable<CompletionResult> CompleteArgument(
        string commandName,
        string parameterName,
        string wordToComplete,
        CommandAst commandAst,
        IDictionary fakeBoundParameters
    ) =>
        from value in values
        where value.StartsWith(wordToComplete, StringComparison.OrdinalIgnoreCase)
        select new CompletionResult(value, value, CompletionResultType.ParameterValue, value);
}

/// <summary>
/// Offers nothing, so that PowerShell does not offer file names. Parameters for Secrets use it, because Tab must not
/// download Secrets.
/// </summary>
public sealed class NoCompleter() : ListCompleter([]);

/// <summary>Completes the short names of -TopologySpread.</summary>
public sealed class TopologySpreadCompleter() : ListCompleter(Manifests.SpreadConstraints.KeysByShortName.Keys);

/// <summary>Completes the names of checks.</summary>
public sealed class CheckCompleter() : ListCompleter(Names)
{
    internal static IEnumerable<string> Names => PetSetChecks.Names.Union(Enum.GetNames<ServiceCheckName>());
}

/// <summary>Completes common paths of Consul's HTTP API.</summary>
public sealed class ApiPathCompleter() : ListCompleter(Paths)
{
    private static readonly string[] Paths =
    [
        "acl/policies",
        "acl/roles",
        "acl/token/self",
        "acl/tokens",
        "agent/checks",
        "agent/members",
        "agent/metrics",
        "agent/self",
        "agent/services",
        "catalog/datacenters",
        "catalog/node/",
        "catalog/nodes",
        "catalog/service/",
        "catalog/services",
        "config/",
        "connect/ca/roots",
        "connect/intentions",
        "health/node/",
        "health/service/",
        "health/state/critical",
        "kv/",
        "operator/autopilot/health",
        "operator/raft/configuration",
        "session/list",
        "status/leader",
        "status/peers",
    ];
}
