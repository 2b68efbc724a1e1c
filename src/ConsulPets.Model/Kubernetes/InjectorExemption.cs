namespace ConsulPets.Kubernetes;

/// <summary>An object that selects Pods by their labels.</summary>
internal sealed record PodSelection(string Kind, string Name, LabelSelector Selector);

/// <summary>
/// The label with which the webhook of HashiCorp's chart leaves a Pod alone. While the injector is down, that webhook
/// rejects all other new Pods, and the injector cannot start without a Consul leader.
/// </summary>
/// <param name="Value">The name of the chart, or its <c>nameOverride</c>.</param>
/// <param name="Selections">The objects of the namespace that select Pods.</param>
internal sealed record InjectorExemption(string Value, IReadOnlyList<PodSelection> Selections)
{
    public const string Key = "app";

    public const string DefaultValue = "consul";

    /// <param name="text">The name of a webhook, or a message of Kubernetes.</param>
    public static bool MentionsInjector(string? text) =>
        text is not null && text.Contains("connect-injector.consul.hashicorp.com", StringComparison.Ordinal);

    /// <summary>Returns why a Pod must not get the label. Null if the label changes nothing else for it.</summary>
    public string? FindConflict(IReadOnlyDictionary<string, string> labels)
    {
        var labelsAfter = new Dictionary<string, string>(labels) { [Key] = Value };
        PodSelection? selection = Selections.FirstOrDefault(selection =>
            selection.Selector.Matches(labelsAfter) != selection.Selector.Matches(labels)
        );
        return selection is null
            ? null
            : $"The injector exempts Pods with the label {Key}={Value}, but the {selection.Kind} '{selection.Name}' "
                + "selects Pods by that label.";
    }
}
