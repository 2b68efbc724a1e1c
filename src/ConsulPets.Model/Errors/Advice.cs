using System.Diagnostics.CodeAnalysis;

namespace ConsulPets;

/// <summary>
/// What a user can do: text, with commands that are still apart from it, so that a cmdlet can add the parameters that locate the cluster. Each suggested
/// command becomes text here.
/// </summary>
/// <param name="Command">The command after the text.</param>
/// <param name="Rest">What follows the command.</param>
internal sealed record Advice(string Text, ShellCommand? Command = null, Advice? Rest = null)
{
    /// <summary>Where the command works. Null if the cmdlet adds its own location.</summary>
    public CommandScope? Scope { get; init; }

    /// <summary>The sentences that lead to no command.</summary>
    public string WithoutCommands => $"{(Command is null ? Text.TrimStart('.').Trim() : null)} {Rest?.WithoutCommands}".Trim();

    [return: NotNullIfNotNull(nameof(text))]
    public static implicit operator Advice?(string? text) => text is null ? null : new(text);

    public static Advice operator +(Advice first, Advice second) => first with { Rest = first.Rest is null ? second : first.Rest + second };

    /// <summary>Returns a command without text, for use inside a sentence.</summary>
    public static Advice Of(ShellCommand command) => new(string.Empty, command);

    /// <summary>Returns "To list the servers, run: Get-ConsulPet".</summary>
    public static Advice Run(string purpose, ShellCommand command) => new($"{purpose}, run: ", command);

    /// <inheritdoc cref="Run(string, ShellCommand)"/>
    public static Advice Run(string purpose, Suggestion command, ObservedWorkload workload)
    {
        Advice run = command.For(workload);
        return run with { Text = $"{purpose}, run: {run.Text}" };
    }

    public string In(CommandScope scope) => Text + (Command is null ? null : Locate(Command, Scope ?? scope)) + Rest?.In(scope);

    public override string ToString() => In(new CommandScope());

    // Adds the options for namespace, context, and kubeconfig to a command of this module, kubectl, or helm, unless it has them.
    private static string Locate(ShellCommand command, CommandScope scope)
    {
        string? space = command.Has("-AllNamespaces") ? null : scope.Namespace;
        (string Name, string? Value)[] options = command.Name switch
        {
            "Get-ConsulSession" or "Get-ConsulSnapshot" => [],
            "kubectl" => [("--namespace", space), ("--context", scope.Context), ("--kubeconfig", scope.KubeConfig)],
            "helm" => [("--namespace", space), ("--kube-context", scope.Context), ("--kubeconfig", scope.KubeConfig)],
            _ => [("-Namespace", space), ("-Context", scope.Context), ("-KubeConfig", scope.KubeConfig)],
        };
        return command.With(options.Where(one => !string.IsNullOrEmpty(one.Value) && !command.Has(one.Name)).Select(static one => (one.Name, one.Value!)));
    }
}
