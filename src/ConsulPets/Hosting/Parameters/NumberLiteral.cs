using System.Collections;
using System.Globalization;
using System.Management.Automation;
using System.Management.Automation.Language;
using System.Text.RegularExpressions;

namespace ConsulPets.Hosting;

/// <summary>
/// An argument that PowerShell has read as a number, such as <c>30s</c>, <c>1.10</c>, or <c>007</c>, with the text that
/// the user typed.
/// </summary>
/// <param name="IsWord">
/// Whether it stands where PowerShell also accepts text without quotes. In a hashtable, <c>1mb</c> is meant as a
/// number.
/// </param>
internal sealed partial record NumberLiteral(object Value, string Text, bool IsWord = false)
{
    /// <summary>Whether it ends with s or d, which PowerShell reads as the type of a number.</summary>
    public bool IsDuration => Value is short or decimal && char.IsAsciiLetter(Text[^1]);

    /// <summary>
    /// Returns the literal of a value. PowerShell keeps the text of a single argument in its PSObject.
    /// </summary>
    public static NumberLiteral? Of(object? value) =>
        value is PSObject { BaseObject: ValueType number } wrapped
        && LanguagePrimitives.ConvertTo<string>(wrapped) is var text
        && text != LanguagePrimitives.ConvertTo<string>(number)
            ? new NumberLiteral(number, text)
            : value as NumberLiteral;

    /// <summary>
    /// Puts the text back into the lists and hashtables that are written in the command. PowerShell drops it there.
    /// </summary>
    public static void Restore(InvocationInfo invocation)
    {
        // The reference assembly lacks Statement, which PowerShell 7.4 added.
        if (
            invocation.BoundParameters.Values.Any(static value =>
                Unwrap(value) is IList or IDictionary or PSCustomObject
            )
            && PSObject.AsPSObject(invocation).Properties["Statement"]?.Value is string statement
            && Parser.ParseInput(statement, out _, out _).Find(static node => node is CommandAst, false)
                is CommandAst command
            && command.Find(static node => node is ConstantExpressionAst { Value: ValueType }, false) is not null
        )
        {
            foreach (
                (string name, ParameterBindingResult argument) in StaticParameterBinder
                    .BindCommand(command)
                    .BoundParameters
            )
            {
                Restore(
                    argument.Value,
                    invocation.BoundParameters.GetValueOrDefault(name),
                    isWord: argument.Value is ArrayLiteralAst
                );
            }
        }
    }

    /// <summary>
    /// Returns a copy of an argument that has numbers instead of literals, as versions before 0.4 received it.
    /// </summary>
    public static object? AsNumbers(object? value) =>
        Unwrap(value) switch
        {
            NumberLiteral literal => literal.Value,
            IDictionary table => new Hashtable(
                table.Keys.Cast<object>().ToDictionary(static key => key, key => AsNumbers(table[key]))
            ),
            object?[] items => Array.ConvertAll(items, AsNumbers),
            _ => value,
        };

    /// <summary>Returns the value for JSON: a number if that is what the user can have meant, else the text.</summary>
    public object ForJson() =>
        Fraction().IsMatch(Text)
        && decimal.TryParse(Text, CultureInfo.InvariantCulture, out decimal exact)
        && (IsWord || !decimal.IsInteger(exact))
            ? exact
        : IsDuration || IsWord ? Text
        : Value;

    public override string ToString() => Text;

    // Changes only the collections that the syntax itself creates, and never one in a variable.
    private static object? Restore(Ast? syntax, object? value, bool isWord = false)
    {
        switch (syntax, Unwrap(value))
        {
            case (ConstantExpressionAst { Value: ValueType number, Extent.Text: var text }, { } bound)
                when text != LanguagePrimitives.ConvertTo<string>(number):
                return bound.Equals(LanguagePrimitives.ConvertTo<string>(number)) ? text
                    : bound.Equals(number) ? new NumberLiteral(number, text, isWord)
                    : value;
            case (PipelineAst pipeline, _):
                return Restore(pipeline.GetPureExpression(), value);
            case (ParenExpressionAst inner, _):
                Restore(inner.Pipeline, value);
                break;
            case (ConvertExpressionAst { Child: HashtableAst table }, _):
                Restore(table, value);
                break;
            case (ArrayLiteralAst or ArrayExpressionAst, object?[] items)
                when Items(syntax).ToArray() is var elements && elements.Length == items.Length:
                for (int index = 0; index < items.Length; index++)
                {
                    items[index] = Restore(elements[index], items[index], isWord);
                }

                break;
            case (HashtableAst table, IDictionary or PSCustomObject):
                foreach ((ExpressionAst key, StatementAst entry) in table.KeyValuePairs)
                {
                    string name = (key as StringConstantExpressionAst)?.Value ?? string.Empty;
                    if (Unwrap(value) is IDictionary entries && entries.Contains(name))
                    {
                        entries[name] = Restore(entry, entries[name]);
                    }
                    else if (name.Length > 0 && PSObject.AsPSObject(value).Properties[name] is PSNoteProperty property)
                    {
                        property.Value = Restore(entry, property.Value);
                    }
                }

                break;
        }

        return value;
    }

    private static IEnumerable<Ast?> Items(Ast? syntax) =>
        syntax switch
        {
            ArrayLiteralAst list => list.Elements,
            ArrayExpressionAst list => list.SubExpression.Statements.SelectMany(static line =>
                Items((line as PipelineAst)?.GetPureExpression())
            ),
            _ => [syntax],
        };

    private static object? Unwrap(object? value) => value is PSObject wrapped ? wrapped.BaseObject : value;

    [GeneratedRegex(@"^-?(0|[1-9][0-9]*)\.[0-9]+$", RegexOptions.CultureInvariant)]
    private static partial Regex Fraction();
}
