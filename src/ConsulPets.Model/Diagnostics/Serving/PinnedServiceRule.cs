namespace ConsulPets.Diagnostics;

/// <summary>Finds a client Service or headless Service whose selector leaves out some of the servers.</summary>
internal static class PinnedServiceRule
{
    /// <summary>Returns false during a rollout, in which the Pods can have different labels.</summary>
    public static bool CanCheck(PetSetObservation set) => !set.Workload.HasOperation && !PetSetHealth.IsUpdating(set);

    /// <param name="clientService">
    /// Null if the module has not created one. Other Services can be meant for one server.
    /// </param>
    public static CheckVerdict? Check(
        PetSetObservation set,
        IReadOnlyList<ListedService> services,
        string? clientService
    )
    {
        if (!CanCheck(set))
        {
            return null;
        }

        string[] readyServers = set
            .Pods.Where(static pod => pod is { Ready: true, Deleting: false, IsOutsideService: false })
            .GetNames();
        ListedService? pinnedService = services
            .Where(service => service.Name == clientService || service.Name == set.Workload.ServiceName)
            .Where(static service => service is { Temporary: null, Servers.Count: > 0 })
            .FirstOrDefault(service => readyServers.Except(service.Servers).Any());
        if (pinnedService is null)
        {
            return null;
        }

        string name = pinnedService.Name;
        string problem = $"The Service '{name}' selects only {Phrases.List(pinnedService.Servers)}.";
        string source = set.Workload.DeploymentTool is null ? string.Empty : " in the source of the Service";
        string remedy = $"Set its selector to {set.Workload.Selector}{source}.";
        Suggestion fix = SuggestFix(set.Workload, pinnedService);
        bool isOutage = !readyServers.Intersect(pinnedService.Servers).Any();
        string harm = isOutage
            ? "No ready server matches it, so its clients cannot reach Consul."
            : "The other servers cannot take over its clients.";
        return CheckVerdict.Fault(isOutage, $"{problem} {harm} {remedy}", fix, name);
    }

    private static Suggestion SuggestFix(ObservedWorkload workload, ListedService service)
    {
        // Without the labels of the set's own selector, the Service could select other Pods afterward.
        Dictionary<string, string> extraLabels = service.Selector.Except(workload.TemplateLabels).ToDictionary();
        bool keepsSelector = workload
            .Selector.Split(',')
            .All(label => service.Selector.ContainsKey(label.Split('=')[0]));
        if (workload.DeploymentTool is not null || extraLabels.Count == 0 || !keepsSelector)
        {
            return new Suggestion.Show($"kubectl get service {service.Name} --output yaml");
        }

        return new TemporarySelector(service.Name, extraLabels).Fix;
    }
}
