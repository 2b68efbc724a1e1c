using System.Management.Automation;
using System.Management.Automation.Language;
using System.Management.Automation.Runspaces;

namespace ConsulPets.Hosting;

/// <summary>The statement of a script that runs the current command.</summary>
internal static class CallingStatement
{
    /// <summary>
    /// Returns whether the script is certain to see an error of the command: through <c>-ErrorVariable</c>, <c>||</c>,
    /// or <c>$?</c> in the next statement. Call it on the pipeline thread.
    /// </summary>
    public static bool HandlesErrors(InvocationInfo invocation)
    {
        bool hasVariable = invocation.BoundParameters.ContainsKey("ErrorVariable");
        if (Find(invocation) is not { Parent: PipelineAst pipeline } command)
        {
            return hasVariable;
        }

        // $PSDefaultParameterValues can bind a variable that the script never reads.
        return (hasVariable && command.CommandElements.Any(CanBeErrorVariable))
            || IsBeforeOr(pipeline)
            || ReadsSuccessFirst(Next(Statement(pipeline)));
    }

    private static CommandAst? Find(InvocationInfo invocation)
    {
        string? script = Runspace
            .DefaultRunspace?.Debugger?.GetCallStack()
            .FirstOrDefault()
            ?.Position?.StartScriptPosition.GetFullScript();
        return Parser
                .ParseInput(script ?? string.Empty, out _, out _)
                .Find(IsAtInvocation, searchNestedScriptBlocks: true) as CommandAst;

        bool IsAtInvocation(Ast node) =>
            node is CommandAst
            && (node.Extent.StartLineNumber, node.Extent.StartColumnNumber)
                == (invocation.ScriptLineNumber, invocation.OffsetInLine);
    }

    private static bool CanBeErrorVariable(CommandElementAst element) =>
        element is VariableExpressionAst { Splatted: true }
        || (
            element is CommandParameterAst { ParameterName: var name }
            && name.ToUpperInvariant() is "EV" or ['E', 'R', 'R', 'O', 'R', 'V', ..]
        );

    // The reference assembly lacks PipelineChainAst, which PowerShell 7 added.
    private static bool IsBeforeOr(PipelineAst pipeline) =>
        PSObject.AsPSObject(pipeline.Parent).Properties is var chain
        && $"{chain["Operator"]?.Value}" == "OrOr"
        && pipeline.Equals(chain["LhsPipelineChain"]?.Value);

    // Returns the statement that passes on the success of a pipeline. Other expressions around the pipeline can reset
    // $?.
    private static Ast Statement(Ast node) =>
        node switch
        {
            { Parent: AssignmentStatementAst assignment } => assignment,
            {
                Parent: StatementBlockAst
                {
                    Statements.Count: 1,
                    Parent: ArrayExpressionAst { Parent.Parent: AssignmentStatementAst assignment }
                }
            } => assignment,
            _ => node,
        };

    private static StatementAst? Next(Ast statement)
    {
        IEnumerable<StatementAst> block = (statement.Parent as NamedBlockAst)?.Statements
            ?? (statement.Parent as StatementBlockAst)?.Statements
            ?? Enumerable.Empty<StatementAst>();
        return block.SkipWhile(other => other != statement).ElementAtOrDefault(1);
    }

    private static bool ReadsSuccessFirst(StatementAst? statement)
    {
        Ast? first = statement is IfStatementAst choice ? choice.Clauses[0].Item1 : statement as PipelineBaseAst;
        return first?.Find(
                static node => node is VariableExpressionAst { VariablePath.UserPath: "?" },
                searchNestedScriptBlocks: false
            )
                is { } success
            && first.Find(
                node => node is CommandBaseAst && node.Extent.EndOffset <= success.Extent.StartOffset,
                searchNestedScriptBlocks: false
            )
                is null;
    }
}
