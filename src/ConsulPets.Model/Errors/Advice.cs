using System.Diagnostics.CodeAnalysis;

namespace ConsulPets;

/// <summary>
/// What a user can do. The commands are still apart from the text, so that a cmdlet can add the parameters that locate
/// the cluster.
/// </summary>
/// <param name="Command">The command after the text.</param>
/// <param name="Rest">What follows the command.</param>
internal sealed record Advice(string Text, ShellCommand? Command = null, Advice? Rest = null)
{
    /// <summary>
    /// The advice of an error that shows only a symptom. A command for a pet set replaces it with the advice of the
    /// diagnosis, or else with <see cref="CollectFacts"/>.
    /// </summary>
    public static readonly Advice UnknownCause = new("The cause is not known. Consul's log can show it.");

    public IEnumerable<ShellCommand> Commands => (Rest?.Commands ?? []).Prepend(Command).OfType<ShellCommand>();

    /// <summary>The sentences that lead to no command.</summary>
    public string WithoutCommands
    {
        get
        {
            string sentences = Command is null ? Text.TrimStart('.').Trim() : string.Empty;
            return $"{sentences} {Rest?.WithoutCommands}".Trim();
        }
    }

    [return: NotNullIfNotNull(nameof(text))]
    public static implicit operator Advice?(string? text) => text is null ? null : new(text);

    public static Advice operator +(Advice first, Advice second) =>
        first with
        {
            Rest = first.Rest is null ? second : first.Rest + second,
        };

    /// <summary>Returns "To list the servers, run: Get-ConsulPet".</summary>
    public static Advice Run(string purpose, ShellCommand command) => new($"{purpose}, run: ", command);

    public static Advice CollectFacts(string set) =>
        Run("The cause is not known. To collect the facts", $"Get-ConsulDiagnostic {set}");

    public string Format(CommandScope scope)
    {
        string commandText = Command is null ? string.Empty : scope.FormatCommand(Command);
        return Text + commandText + Rest?.Format(scope);
    }

    public override string ToString() => Format(new CommandScope());
}
