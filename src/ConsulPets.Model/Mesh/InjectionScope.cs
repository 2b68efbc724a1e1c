namespace ConsulPets.Mesh;

/// <summary>The arguments of the injector that decide about a namespace.</summary>
/// <param name="CreatesNamespaces">Whether it creates namespaces in Consul Enterprise, even for a dry run.</param>
internal sealed record InjectorSettings(
    IReadOnlyList<string> AllowedNamespaces,
    IReadOnlyList<string> DeniedNamespaces,
    bool CreatesNamespaces
)
{
    /// <summary>Returns the value that excludes a namespace, and the cure. Null if the injector serves it.</summary>
    public string? DescribeExclusion(string namespaceName)
    {
        if (DeniedNamespaces.Contains(namespaceName))
        {
            return $"The chart's 'connectInject.k8sDenyNamespaces' contains '{namespaceName}'. Remove it there.";
        }

        return AllowedNamespaces.Contains("*") || AllowedNamespaces.Contains(namespaceName)
            ? null
            : $"The chart's 'connectInject.k8sAllowNamespaces' lacks '{namespaceName}'. Add it there.";
    }
}

/// <summary>What the webhook of the injector does with a certain Pod.</summary>
/// <param name="IgnoresFailures">Whether Kubernetes creates the Pod if it cannot call the injector.</param>
internal sealed record WebhookMatch(bool SelectsNamespace, bool SelectsPod, bool IgnoresFailures);

/// <summary>Decides why a running injector has not added a sidecar. A part that is null was not read.</summary>
internal sealed record InjectionScope(string Namespace, InjectorSettings? Settings, WebhookMatch? Webhook)
{
    /// <summary>The setting that excludes the Pod, and the cure. Null if none is known to.</summary>
    public string? Exclusion =>
        Webhook switch
        {
            { SelectsNamespace: false } =>
                $"The chart's 'connectInject.namespaceSelector' does not select '{Namespace}'. "
                    + "Change the selector, or the labels of the namespace.",
            { SelectsPod: false } => "The 'objectSelector' of the webhook excludes it. Change its label 'app'.",
            _ => Settings?.DescribeExclusion(Namespace),
        };

    public bool IsSelected => Exclusion is null && Settings is not null && Webhook is not null;

    public string ExplainMissingSidecar()
    {
        if (Exclusion is not null)
        {
            return Exclusion;
        }

        if (IsSelected)
        {
            return Webhook!.IgnoresFailures
                ? "All settings select it. So the API server cannot call the injector. "
                    + "Check the firewall before the injector's port, its Service, and the webhook's 'caBundle'."
                : "All settings select it now.";
        }

        string?[] unreadSettings =
        [
            Webhook is null ? "the webhook's 'namespaceSelector'" : null,
            Settings is null ? "the chart's 'k8sAllowNamespaces' and 'k8sDenyNamespaces'" : null,
        ];
        return $"Check {string.Join(", ", unreadSettings.OfType<string>())}, "
            + "and whether the API server can call the injector.";
    }
}
