using System.Management.Automation;
using System.Management.Automation.Language;
using System.Management.Automation.Runspaces;

namespace ConsulPets.Hosting;

/// <summary>The <c>catch</c> and <c>trap</c> blocks around the current command, in all scripts that call it.</summary>
internal static class ErrorHandlers
{
    /// <summary>
    /// Returns whether a block matches the exception, or a program calls the command without a script. Call it on the
    /// pipeline thread.
    /// </summary>
    public static bool WouldCatch(RuntimeException exception)
    {
        CallStackFrame[]? frames = Runspace.DefaultRunspace?.Debugger?.GetCallStack().ToArray();
        if (frames is null)
        {
            return false;
        }

        return frames.Length == 0 || frames.SelectMany(FindEnclosingNodes).Any(node => HasHandler(node, exception));
    }

    private static IEnumerable<Ast> FindEnclosingNodes(CallStackFrame frame)
    {
        IScriptExtent position = frame.Position;
        string script = position.StartScriptPosition.GetFullScript() ?? string.Empty;
        ScriptBlockAst syntax = Parser.ParseInput(script, out _, out _);
        Ast? node = syntax.FindAll(ContainsPosition, searchNestedScriptBlocks: true).LastOrDefault();

        // The handlers around the definition of a script block do not apply to its calls.
        for (; node is not (null or ScriptBlockAst); node = node.Parent)
        {
            yield return node;
        }

        bool ContainsPosition(Ast candidate) =>
            candidate.Extent.StartOffset <= position.StartOffset && position.EndOffset <= candidate.Extent.EndOffset;
    }

    private static bool HasHandler(Ast node, Exception exception)
    {
        IEnumerable<TrapStatementAst> traps = (node as StatementBlockAst)?.Traps
            ?? (node as NamedBlockAst)?.Traps
            ?? new([]);
        Exception? inner = exception.InnerException;
        if (traps.Any(trap => trap.TrapType is null || Matches(trap.TrapType, exception, inner)))
        {
            return true;
        }

        if (node.Parent is not TryStatementAst statement || statement.Body != node)
        {
            return false;
        }

        // PowerShell unwraps one more exception for 'catch' than for 'trap'.
        return statement.CatchClauses.Any(clause =>
            clause.IsCatchAll || clause.CatchTypes.Any(type => Matches(type, exception, inner, inner?.InnerException))
        );
    }

    private static bool Matches(TypeConstraintAst constraint, params Exception?[] exceptions) =>
        constraint.TypeName.GetReflectionType() is { } type && exceptions.Any(type.IsInstanceOfType);
}
