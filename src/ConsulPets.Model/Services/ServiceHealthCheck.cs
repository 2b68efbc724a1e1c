using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>Answers which check of an instance, its proxy, or its node fails.</summary>
internal static class ServiceHealthCheck
{
    public static CheckVerdict Run(ServiceView view)
    {
        CatalogInstance[] instances = [.. view.FilterByRequestedPod(view.Instances)];
        if (instances.Length == 0)
        {
            return CheckVerdict.Skipped("No instance was found.");
        }

        CheckVerdict?[] faults =
        [
            CheckInstances(view, instances, "instance"),
            CheckInstances(view, [.. view.FilterByRequestedPod(view.RequireProxies() ?? [])], "proxy instance"),
        ];
        bool hasChecks =
            view.Name == "consul"
            || instances.All(static instance => instance.Checks.Any(static check => !check.IsNodeCheck));
        if (ServiceChecks.FindMostSevere(faults) is { } fault)
        {
            return fault;
        }

        if (view.RequireProxies() is null)
        {
            return CheckVerdict.Skipped("No check of an instance fails, but the proxies were not read.");
        }

        return CheckVerdict.Passed(
            hasChecks
                ? "All checks pass."
                : "No check fails. An instance has no check, which is fine if its owner deregisters it when it fails."
        );
    }

    /// <summary>Returns the check that explains most. A failed node makes the other checks meaningless.</summary>
    public static (CatalogInstance? Instance, InstanceCheck? Check) FindWorstCheck(
        IEnumerable<CatalogInstance> instances
    )
    {
        IEnumerable<(CatalogInstance, InstanceCheck)> failingChecks =
            from instance in instances
            from check in instance.Checks
            where !check.IsPassing
            orderby check.IsCritical descending, check.IsNodeCheck descending
            select (instance, check);
        return failingChecks.FirstOrDefault();
    }

    private static CheckVerdict? CheckInstances(ServiceView view, CatalogInstance[] instances, string noun)
    {
        if (FindWorstCheck(instances) is not ({ } instance, { } check))
        {
            return null;
        }

        int healthyCount = instances.Count(static candidate => !candidate.IsCritical);
        string owner = check.IsNodeCheck ? $"the node '{instance.Node}'" : $"'{instance.Id}'";
        string output = string.IsNullOrWhiteSpace(check.Output) ? "." : $": {ServiceChecks.Quote(check.Output)}";
        string? remedy = check switch
        {
            { Id: "serfHealth" } => " Start the agent of this node, or allow its gossip.",
            { IsMaintenance: true } => " To end the maintenance, use 'consul maint -disable' there.",
            { Type: "ttl" } when check.Output.StartsWith("TTL expired", StringComparison.Ordinal) =>
                $" The application must report to the agent '{instance.Node}' within the TTL.",
            { Type: "http" or "tcp" or "grpc" } when !check.Output.StartsWith("HTTP ", StringComparison.Ordinal) =>
                $" The agent '{instance.Node}' runs this check, so the address must work from there.",
            _ => null,
        };
        ServicePod? unreadyPod = view.FindUnreadyPod(instance);
        Suggestion fix = unreadyPod?.SuggestDescribe()
            ?? view.SuggestApiCall($"health/node/{Uri.EscapeDataString(instance.Node)}");
        string[] affectedIds = [.. instances.Where(static item => !item.IsPassing).Select(static item => item.Id)];
        string detail =
            $"{healthyCount} of {Phrases.Count(instances.Length, noun)} can serve. "
            + $"The check '{check.Name}' of {owner} has the status {check.Status}{output}{remedy}";
        return CheckVerdict.Fault(fails: healthyCount == 0, detail, fix, affectedIds);
    }
}
