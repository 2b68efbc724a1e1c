namespace ConsulPets.Observing;

/// <summary>
/// Lines from the log of a program other than a Consul server. They can contain secrets that no pattern recognizes, so
/// they stay apart from the text of a finding, and reports have the command instead.
/// </summary>
/// <param name="Text">A full sentence.</param>
/// <param name="Command">The command that shows the log.</param>
internal sealed record LogQuote(string Text, Suggestion Command);
