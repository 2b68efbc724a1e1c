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
/// <param name="IsBareWord">
/// Whether it stands where PowerShell also accepts text without quotes. In a hashtable, <c>1mb</c> is meant as a
/// number.
/// </param>
internal sealed partial record NumberLiteral(object Value, string Text, bool IsBareWord = false)
{
    /// <summary>Whether it ends with s or d, which PowerShell reads as the type of a number.</summary>
    public bool IsDuration => Value is short or decimal && char.IsAsciiLetter(Text[^1]);

    /// <summary>
    /// Returns the literal of a value. PowerShell keeps the text of a single argument in its PSObject.
    /// </summary>
    public static NumberLiteral? Find(object? value)
    {
        if (value is not PSObject { BaseObject: ValueType number })
        {
            return value as NumberLiteral;
        }

        string text = LanguagePrimitives.ConvertTo<string>(value);
        return text == LanguagePrimitives.ConvertTo<string>(number) ? null : new NumberLiteral(number, text);
    }

    /// <summary>
    /// Puts the text back into the lists and hashtables that are written in the command. PowerShell drops it there.
    /// </summary>
    public static void Restore(InvocationInfo invocation)
    {
        if (!invocation.BoundParameters.Values.Any(IsCollection))
        {
            return;
        }

        CommandAst? command = FindCommandWithNumbers(invocation);
        if (command is null)
        {
            return;
        }

        StaticBindingResult binding = StaticParameterBinder.BindCommand(command);
        foreach ((string name, ParameterBindingResult argument) in binding.BoundParameters)
        {
            object? value = invocation.BoundParameters.GetValueOrDefault(name);
            Restore(argument.Value, value, isBareWord: argument.Value is ArrayLiteralAst);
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
    public object ToJsonValue()
    {
        if (Fraction().IsMatch(Text) && decimal.TryParse(Text, CultureInfo.InvariantCulture, out decimal exactValue))
        {
            if (IsBareWord || !decimal.IsInteger(exactValue))
            {
                return exactValue;
            }
        }

        return IsDuration || IsBareWord ? Text : Value;
    }

    public override string ToString() => Text;

    // Changes only the collections that the syntax itself creates, and never one in a variable.
    private static object? Restore(Ast? syntax, object? value, bool isBareWord = false)
    {
        switch (syntax)
        {
            case ConstantExpressionAst constant:
                return RestoreConstant(constant, value, isBareWord);
            case PipelineAst pipeline:
                return Restore(pipeline.GetPureExpression(), value);
            case ParenExpressionAst parentheses:
                Restore(parentheses.Pipeline, value);
                break;
            case ConvertExpressionAst { Child: HashtableAst table }:
                Restore(table, value);
                break;
            case ArrayLiteralAst or ArrayExpressionAst when Unwrap(value) is object?[] items:
                RestoreItems(syntax, items, isBareWord);
                break;
            case HashtableAst table when Unwrap(value) is IDictionary or PSCustomObject:
                RestoreEntries(table, value);
                break;
        }

        return value;
    }

    private static object? RestoreConstant(ConstantExpressionAst constant, object? value, bool isBareWord)
    {
        object? boundValue = Unwrap(value);
        if (boundValue is null || constant.Value is not ValueType number)
        {
            return value;
        }

        string sourceText = constant.Extent.Text;
        string numberText = LanguagePrimitives.ConvertTo<string>(number);
        if (sourceText == numberText)
        {
            return value;
        }

        if (boundValue.Equals(numberText))
        {
            return sourceText;
        }

        return boundValue.Equals(number) ? new NumberLiteral(number, sourceText, isBareWord) : value;
    }

    private static void RestoreItems(Ast syntax, object?[] items, bool isBareWord)
    {
        Ast?[] elements = [.. GetElements(syntax)];
        if (elements.Length != items.Length)
        {
            return;
        }

        for (int index = 0; index < items.Length; index++)
        {
            items[index] = Restore(elements[index], items[index], isBareWord);
        }
    }

    private static void RestoreEntries(HashtableAst table, object? value)
    {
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
    }

    private static CommandAst? FindCommandWithNumbers(InvocationInfo invocation)
    {
        // The reference assembly lacks Statement, which PowerShell 7.4 added.
        if (PSObject.AsPSObject(invocation).Properties["Statement"]?.Value is not string statement)
        {
            return null;
        }

        ScriptBlockAst syntax = Parser.ParseInput(statement, out _, out _);
        var command = syntax.Find(static node => node is CommandAst, false) as CommandAst;
        Ast? number = command?.Find(static node => node is ConstantExpressionAst { Value: ValueType }, false);
        return number is null ? null : command;
    }

    private static bool IsCollection(object value) => Unwrap(value) is IList or IDictionary or PSCustomObject;

    private static IEnumerable<Ast?> GetElements(Ast? syntax) =>
        syntax switch
        {
            ArrayLiteralAst list => list.Elements,
            ArrayExpressionAst list => list.SubExpression.Statements.SelectMany(static line =>
                GetElements((line as PipelineAst)?.GetPureExpression())
            ),
            _ => [syntax],
        };

    private static object? Unwrap(object? value) => value is PSObject wrapper ? wrapper.BaseObject : value;

    [GeneratedRegex(@"^-?(0|[1-9][0-9]*)\.[0-9]+$", RegexOptions.CultureInvariant)]
    private static partial Regex Fraction();
}
