using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Changing;

/// <summary>A value of a ResourceQuota that a new Pod would exceed.</summary>
/// <param name="Name">The name in the quota, such as <c>limits.memory</c> or <c>pods</c>.</param>
internal sealed record QuotaExcess(string Name, decimal Requested, decimal Used, decimal Limit)
{
    public decimal Shortfall => Used + Requested - Limit;

    /// <summary>Returns the path of a quota's value in the resources of a container.</summary>
    public static (string Field, string Resource) ParseName(string name) =>
        name.Split('.', 2) is [var field and ("limits" or "requests"), var resource]
            ? (field, resource)
            : ("requests", name);

    /// <summary>Returns what a quota's value counts for a container.</summary>
    public static decimal GetContainerUse(string name, JsonElement container) =>
        Quantity.Parse(container.TextOrNull("resources", ParseName(name).Field, ParseName(name).Resource)) ?? 0;

    public decimal GetUse(IEnumerable<JsonElement> pods) => pods.Sum(pod => GetPodUse(Name, pod));

    /// <summary>Returns what a quota counts for a Pod (kubernetes, pkg/quota/v1/evaluator/core/pods.go).</summary>
    public static decimal GetPodUse(string name, JsonElement pod)
    {
        if (name is "pods" or "count/pods")
        {
            return 1;
        }

        // Sidecars run together with the containers. Other init containers run one at a time, before the containers.
        decimal runningUse = pod.Items("spec", "containers").Sum(container => GetContainerUse(name, container));
        decimal maxInitUse = 0;
        foreach (JsonElement container in pod.Items("spec", "initContainers"))
        {
            if (container.Text("restartPolicy") == "Always")
            {
                runningUse += GetContainerUse(name, container);
            }
            else
            {
                maxInitUse = Math.Max(maxInitUse, GetContainerUse(name, container));
            }
        }

        decimal overhead = Quantity.Parse(pod.TextOrNull("spec", "overhead", ParseName(name).Resource)) ?? 0;
        return Math.Max(runningUse, maxInitUse) + overhead;
    }
}

/// <summary>A rule of a LimitRange that a Pod violates.</summary>
/// <param name="Kind"><c>minimum</c>, <c>maximum</c>, or <c>ratio</c>.</param>
/// <param name="Actual">
/// The limit that exceeds a maximum, which can be that of the whole Pod. Zero if there is none.
/// </param>
internal sealed record LimitRule(string Kind, string Resource, decimal Value, decimal Actual);

/// <summary>Why Kubernetes does not admit a Pod. The API server reports the details only as text.</summary>
internal sealed partial record AdmissionRejection(string Reason)
{
    /// <summary>Empty if no quota is exceeded.</summary>
    public IReadOnlyList<QuotaExcess> Quota { get; init; } = ParseQuotaExcesses(Reason);

    public IEnumerable<LimitRule> Limits =>
        LimitRange()
            .Matches(Reason)
            .Select(static rule => new LimitRule(
                rule.Groups["kind"].Value,
                rule.Groups["resource"].Value,
                ParseQuantity(rule.Groups["value"].Value),
                ParseQuantity(rule.Groups["actual"].Value)
            ));

    /// <summary>
    /// Whether a webhook or a policy has denied the Pod. Its decision can depend on who creates the Pod.
    /// </summary>
    public bool IsByPolicy => Policy().IsMatch(Reason);

    /// <summary>
    /// Whether a quota, a LimitRange, or PodSecurity rejects the Pod, which they do for each account.
    /// </summary>
    public bool AppliesToAllAccounts => Limits.Any() || Certain().IsMatch(Reason);

    /// <returns>Null if the request has failed for another reason, so that it says nothing about the Pod.</returns>
    public static AdmissionRejection? FromException(ConsulPetsException exception)
    {
        if (exception.ErrorId is not (ErrorId.KubernetesForbidden or ErrorId.KubernetesInvalid))
        {
            return null;
        }

        return Unanswered().IsMatch(exception.Message) ? null : Parse(exception.Message);
    }

    /// <param name="text">The message of an error, or of a controller's Event.</param>
    public static AdmissionRejection Parse(string text) => new(Preamble().Replace(text, string.Empty).TrimEnd('.'));

    private static QuotaExcess[] ParseQuotaExcesses(string reason)
    {
        Match match = ExceededQuota().Match(reason);
        if (!match.Success)
        {
            return [];
        }

        Dictionary<string, decimal> requests = ParseGroup(1);
        Dictionary<string, decimal> usage = ParseGroup(2);
        Dictionary<string, decimal> limits = ParseGroup(3);
        return
        [
            .. limits.Select(limit => new QuotaExcess(
                limit.Key,
                requests.GetValueOrDefault(limit.Key),
                usage.GetValueOrDefault(limit.Key),
                limit.Value
            )),
        ];

        Dictionary<string, decimal> ParseGroup(int group) =>
            match
                .Groups[group]
                .Value.Split(',')
                .Select(static value => value.Split('='))
                .ToDictionary(
                    static value => value[0],
                    static value => ParseQuantity(value[^1]),
                    StringComparer.Ordinal
                );
    }

    private static decimal ParseQuantity(string quantity) => quantity.Length == 0 ? 0 : Quantity.Parse(quantity) ?? 0;

    [GeneratedRegex(
        """^(The cluster rejected|Your account is not allowed to|"""
            + """(\(combined from similar events\): )?Error creating)[^:]*: """
            + """(pods? "[^"]*" is (forbidden|invalid): )?""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Preamble();

    [GeneratedRegex(
        "exceeded quota: [^,]+, requested: (.+), used: (.+), limited: (.+)$",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex ExceededQuota();

    [GeneratedRegex(
        @"((?<kind>minimum|maximum) (?<resource>[\w-]+) usage|"
            + @"(?<resource>[\w-]+) max limit to request (?<kind>ratio)) per \w+ is (?<value>\w+)"
            + @"(, but limit is (?<actual>\w+))?",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex LimitRange();

    [GeneratedRegex("denied the request|ValidatingAdmissionPolicy", RegexOptions.CultureInvariant)]
    private static partial Regex Policy();

    [GeneratedRegex("^(exceeded quota|failed quota|violates PodSecurity)", RegexOptions.CultureInvariant)]
    private static partial Regex Certain();

    // The account cannot create Pods, or a webhook with side effects does not take part in a dry run.
    [GeneratedRegex("cannot create resource|does not support dry run", RegexOptions.CultureInvariant)]
    private static partial Regex Unanswered();
}
