namespace ConsulPets;

/// <summary>The cluster and the namespace that a suggested command must reach when a user pastes it.</summary>
/// <param name="Namespace">Null if it is the default namespace of the context.</param>
/// <param name="Context">Null if the user did not specify one.</param>
/// <param name="KubeConfig">Null if the user did not specify one.</param>
internal sealed record CommandScope(string? Namespace = null, string? Context = null, string? KubeConfig = null)
{
    /// <summary>
    /// Returns a command of this module, kubectl, or helm as text, with the options for namespace, context, and
    /// kubeconfig that it lacks.
    /// </summary>
    public string FormatCommand(ShellCommand command)
    {
        CommandScope scope = command.Scope ?? this;
        string? namespaceName = command.HasParameter("-AllNamespaces") ? null : scope.Namespace;
        (string Name, string? Value)[] options = command.Name switch
        {
            "Get-ConsulSession" or "Get-ConsulSnapshot" => [],
            "kubectl" =>
            [
                ("--namespace", namespaceName),
                ("--context", scope.Context),
                ("--kubeconfig", scope.KubeConfig),
            ],
            "helm" =>
            [
                ("--namespace", namespaceName),
                ("--kube-context", scope.Context),
                ("--kubeconfig", scope.KubeConfig),
            ],
            _ => [("-Namespace", namespaceName), ("-Context", scope.Context), ("-KubeConfig", scope.KubeConfig)],
        };
        IEnumerable<(string Name, string Value)> missingOptions = options
            .Where(option => !string.IsNullOrEmpty(option.Value) && !command.HasParameter(option.Name))
            .Select(static option => (option.Name, option.Value!));
        return command.FormatWithOptions(missingOptions);
    }
}
