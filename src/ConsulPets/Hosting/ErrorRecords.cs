using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <summary>
/// Creates the error records of all commands, so that they have a uniform ID, category, target, and recommended action.
/// </summary>
internal static class ErrorRecords
{
    // The default view of PowerShell 7.4 omits the recommended action.
    private static readonly bool ShowsRecommendation = typeof(PSObject).Assembly.GetName().Version >= new Version(7, 5);

    /// <param name="exception">The error.</param>
    /// <param name="scope">
    /// Locates the cluster in a suggested command, so that it works when the user pastes it.
    /// </param>
    public static ErrorRecord FromException(ConsulPetsException exception, CommandScope scope)
    {
        string action = PlainText.Sanitize(exception.Advice.Format(scope));
        string message = ShowsRecommendation ? exception.Message : $"{exception.Message} Recommendation: {action}";
        ErrorCategory category = Enum.Parse<ErrorCategory>(exception.Kind.ToString());
        return new ErrorRecord(exception, exception.ErrorId.ToString(), category, exception.Target)
        {
            ErrorDetails = new ErrorDetails(message) { RecommendedAction = action },
        };
    }

    /// <summary>Returns the record of any exception.</summary>
    public static ErrorRecord FromException(Exception exception, CommandScope scope, object? target) =>
        exception switch
        {
            ConsulPetsException moduleError => FromException(moduleError, scope),
            HttpRequestException or IOException => FromException(ConnectionLost(exception, target), scope),
            IContainsErrorRecord powerShellError => new(powerShellError.ErrorRecord, exception),
            _ => new(exception, exception.GetType().Name, ErrorCategory.NotSpecified, target),
        };

    /// <summary>
    /// Returns an exception that ends a script as <c>throw</c> does. ThrowTerminatingError ends only the statement, so
    /// the script would exit with 0.
    /// </summary>
    public static RuntimeException CreateScriptTerminatingError(ErrorRecord error) =>
        new(error.Exception.Message, error.Exception, error) { WasThrownFromThrowStatement = true };

    /// <summary>Adds the command to the ID. PowerShell does that only if the error is not thrown.</summary>
    public static ErrorRecord WithCommand(ErrorRecord error, Cmdlet command)
    {
        string id = $"{error.FullyQualifiedErrorId},{command.GetType().FullName}";
        return new ErrorRecord(error.Exception, id, error.CategoryInfo.Category, error.TargetObject)
        {
            ErrorDetails = error.ErrorDetails,
        };
    }

    public static ConsulPetsException ConnectionLost(Exception exception, object? target) =>
        new(
            ErrorId.ConnectionLost,
            $"The connection was lost: {exception.Message.TrimEnd('.')}.",
            "Run the command again. It continues where it stopped.",
            target,
            exception
        );

    public static ConsulPetsException ConfirmationRequired(Exception exception, object? target) =>
        new(
            ErrorId.ConfirmationRequired,
            "The command needs a confirmation, but this PowerShell session cannot prompt.",
            "To see the steps, add -WhatIf. To run them without a prompt, add -Confirm:$false.",
            target,
            exception
        )
        {
            EndsCommand = true,
        };

    public static ConsulPetsException InvalidArgument(string message, Advice action, object? target) =>
        new(ErrorId.InvalidArgument, message, action, target) { EndsCommand = true };
}
