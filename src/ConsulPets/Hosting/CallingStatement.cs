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
        if (FindCommand(invocation) is not { Parent: PipelineAst pipeline } command)
        {
            return hasVariable;
        }

        // $PSDefaultParameterValues can bind a variable that the script never reads.
        if (hasVariable && command.CommandElements.Any(CanBeErrorVariable))
        {
            return true;
        }

        if (IsLeftOfOrOperator(pipeline))
        {
            return true;
        }

        StatementAst? nextStatement = FindNextStatement(GetEnclosingStatement(pipeline));
        return ReadsSuccessFirst(nextStatement);
    }

    private static CommandAst? FindCommand(InvocationInfo invocation)
    {
        CallStackFrame? frame = Runspace.DefaultRunspace?.Debugger?.GetCallStack().FirstOrDefault();
        string script = frame?.Position?.StartScriptPosition.GetFullScript() ?? string.Empty;
        ScriptBlockAst syntax = Parser.ParseInput(script, out _, out _);
        return syntax.Find(IsAtInvocation, searchNestedScriptBlocks: true) as CommandAst;

        bool IsAtInvocation(Ast node) =>
            node is CommandAst
            && (node.Extent.StartLineNumber, node.Extent.StartColumnNumber)
                == (invocation.ScriptLineNumber, invocation.OffsetInLine);
    }

    private static bool CanBeErrorVariable(CommandElementAst element)
    {
        if (element is CommandParameterAst parameter)
        {
            string name = parameter.ParameterName.ToUpperInvariant();
            return name == "EV" || name.StartsWith("ERRORV", StringComparison.Ordinal);
        }

        return element is VariableExpressionAst { Splatted: true };
    }

    // The reference assembly lacks PipelineChainAst, which PowerShell 7 added.
    private static bool IsLeftOfOrOperator(PipelineAst pipeline)
    {
        PSMemberInfoCollection<PSPropertyInfo> chain = PSObject.AsPSObject(pipeline.Parent).Properties;
        return $"{chain["Operator"]?.Value}" == "OrOr" && pipeline.Equals(chain["LhsPipelineChain"]?.Value);
    }

    // Returns the statement that passes on the success of a pipeline. Other expressions around the pipeline can reset
    // $?.
    private static Ast GetEnclosingStatement(Ast node)
    {
        if (node.Parent is AssignmentStatementAst assignment)
        {
            return assignment;
        }

        // As in: $result = @(command)
        if (node.Parent is StatementBlockAst { Statements.Count: 1, Parent: ArrayExpressionAst array })
        {
            return array.Parent?.Parent as AssignmentStatementAst ?? node;
        }

        return node;
    }

    private static StatementAst? FindNextStatement(Ast statement)
    {
        IEnumerable<StatementAst> block = statement.Parent switch
        {
            NamedBlockAst namedBlock => namedBlock.Statements,
            StatementBlockAst statementBlock => statementBlock.Statements,
            _ => [],
        };
        return block.SkipWhile(sibling => sibling != statement).ElementAtOrDefault(1);
    }

    // Returns whether the statement reads $? before it runs a command, which would overwrite the variable.
    private static bool ReadsSuccessFirst(StatementAst? statement)
    {
        Ast? pipeline = statement is IfStatementAst ifStatement
            ? ifStatement.Clauses[0].Item1
            : statement as PipelineBaseAst;
        if (pipeline is null)
        {
            return false;
        }

        Ast? successVariable = pipeline.Find(
            static node => node is VariableExpressionAst { VariablePath.UserPath: "?" },
            searchNestedScriptBlocks: false
        );
        if (successVariable is null)
        {
            return false;
        }

        Ast? earlierCommand = pipeline.Find(
            node => node is CommandBaseAst && node.Extent.EndOffset <= successVariable.Extent.StartOffset,
            searchNestedScriptBlocks: false
        );
        return earlierCommand is null;
    }
}
