using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets;

/// <summary>
/// A command that is safe to paste into PowerShell. It is written as an interpolated string: the literal parts are
/// syntax, and a word with a value in it is one argument, whatever the value contains. A format names an optional
/// parameter: <c>$"Update-ConsulPetSet {set}{image:-Image}{force:-Force}"</c>.
/// </summary>
[InterpolatedStringHandler]
internal sealed class ShellCommand(int literalLength, int formattedCount)
{
    private readonly List<Word> words = new((literalLength / 8) + formattedCount + 1) { new(string.Empty) };

    /// <summary>The cmdlet or program.</summary>
    public string Name => words[0].Syntax;

    /// <summary>The names of the parameters, without the hyphen.</summary>
    public IEnumerable<string> Parameters =>
        words.Where(static word => word is { Syntax: ['-', ..], Value: null }).Select(static word => word.Syntax[1..]);

    /// <summary>The suggestion that has returned the command. Null if it was written as text.</summary>
    public object? Source { get; set; }

    /// <summary>The text that is piped into the command.</summary>
    public string? Input { get; set; }

    /// <summary>Where the command works. Null if the cmdlet adds its own location.</summary>
    public CommandScope? Scope { get; set; }

    public static ShellCommand Create(ShellCommand command) => command;

    /// <summary>Returns " -Name value". The name must not come from outside.</summary>
    public static ShellCommand CreateParameter(string name, JsonNode? value)
    {
        var parameter = new ShellCommand(0, 0);
        bool isSwitch = value?.GetValueKind() is JsonValueKind.True or JsonValueKind.False;
        char separator = isSwitch ? ':' : ' ';
        parameter.AppendLiteral($" -{name}{separator}");
        parameter.AppendFormatted(value);
        return parameter;
    }

    public void AppendLiteral(string text)
    {
        string[] parts = text.Split(' ');
        AppendToLastWord(new(parts[0]));
        words.AddRange(parts[1..].Select(static part => new Word(part)));
    }

    public void AppendFormatted(string? value) => AppendToLastWord(new(string.Empty, value ?? string.Empty));

    public void AppendFormatted(int value) => AppendLiteral(value.ToString(CultureInfo.InvariantCulture));

    public void AppendFormatted(Enum value) => AppendLiteral(value.ToString());

    public void AppendFormatted(IEnumerable<string> values) =>
        AppendToLastWord(new(string.Join(", ", values.Select(ShellText.FormatArgument))));

    public void AppendFormatted(JsonNode? value) => AppendToLastWord(new(ShellText.FormatArgument(value)));

    public void AppendFormatted(ShellCommand part)
    {
        AppendToLastWord(part.words[0]);
        words.AddRange(part.words.Skip(1));
    }

    public void AppendFormatted(IEnumerable<ShellCommand> parts)
    {
        foreach (ShellCommand part in parts)
        {
            AppendFormatted(part);
        }
    }

    public void AppendFormatted(bool isPresent, string format) =>
        AppendLiteral(isPresent ? $" {format}" : string.Empty);

    public void AppendFormatted(int? value, string format) =>
        AppendLiteral(value is null ? string.Empty : FormattableString.Invariant($" {format} {value}"));

    public void AppendFormatted(string? value, string format) =>
        words.AddRange(value is null ? [] : [new(format), new(string.Empty, value)]);

    public bool HasParameter(string parameter) => words.Contains(new(parameter));

    /// <summary>
    /// Returns the text with more options for the first command of a pipeline. After "--", they would belong to the
    /// command in a Pod.
    /// </summary>
    public string FormatWithOptions(IEnumerable<(string Name, string Value)> options)
    {
        int separatorIndex = words.FindIndex(static word => word is { Syntax: "|" or "--" or ">", Value: null });
        int end = separatorIndex > 0 ? separatorIndex : words.Count;
        IEnumerable<Word> optionWords = options.SelectMany(static option =>
            new Word[] { new(option.Name), new(string.Empty, option.Value) }
        );
        string? input = Input is { } text ? $"{ShellText.FormatArgument(text)} | " : null;
        return input + string.Join(' ', words.Take(end).Concat(optionWords).Concat(words.Skip(end)));
    }

    public override string ToString() => new CommandScope().FormatCommand(this);

    public override bool Equals(object? obj) => obj is ShellCommand other && words.SequenceEqual(other.words);

    public override int GetHashCode() => words[0].GetHashCode();

    // In "--from=cronjob/{name}-now", everything after "=" is one value.
    private void AppendToLastWord(Word next)
    {
        Word lastWord = words[^1];
        if (lastWord.Value is not null)
        {
            words[^1] = lastWord with { Value = lastWord.Value + next.Syntax + next.Value };
            return;
        }

        string syntax = lastWord.Syntax + next.Syntax;
        if (next.Value is null)
        {
            words[^1] = new Word(syntax);
            return;
        }

        bool isLongOption = syntax.StartsWith("--", StringComparison.Ordinal);
        int valueStart = isLongOption ? syntax.IndexOf('=', StringComparison.Ordinal) + 1 : 0;
        words[^1] = new Word(syntax[..valueStart], syntax[valueStart..] + next.Value);
    }

    private sealed record Word(string Syntax, string? Value = null)
    {
        public override string ToString()
        {
            if (Value is null)
            {
                return Syntax;
            }

            return Syntax.Length == 0 ? ShellText.FormatArgument(Value) : Syntax + ShellText.FormatValue(Value);
        }
    }
}
