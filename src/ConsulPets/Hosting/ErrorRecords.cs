using System.Management.Automation;
using System.Text.RegularExpressions;

namespace ConsulPets.Hosting;

/// <summary>Creates the error records of all commands, so that they have a uniform ID, category, target, and recommended action.</summary>
internal static partial class ErrorRecords
{
    /// <param name="exception">The error.</param>
    /// <param name="addLocation">Adds the parameters that locate the cluster to a suggested command, so that it works when the user pastes it.</param>
    public static ErrorRecord Of(ConsulPetsException exception, Func<string, string> addLocation) =>
        new(exception, exception.ErrorId.ToString(), Enum.Parse<ErrorCategory>(exception.Kind.ToString()), exception.Target)
        {
            ErrorDetails = new ErrorDetails(exception.Message) { RecommendedAction = Complete(exception.RecommendedAction, addLocation) },
        };

    public static string Complete(string recommendedAction, Func<string, string> addLocation) =>
        SuggestedCommand().Replace(recommendedAction, match => addLocation(match.Value));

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

    public static ConsulPetsException InvalidArgument(string message, string action, object? target) =>
        new(ErrorId.InvalidArgument, message, action, target) { EndsCommand = true };

    // A command of this module or of kubectl after "run: ", up to the end of the sentence. Some commands have no parameters for the cluster.
    [GeneratedRegex(
        @"(?<=run: )(?!Get-Consul(Session|Snapshot)\b)(kubectl |[A-Z][a-z]+-(Consul|StalePet)\w*).*?(?=\.?$|\. )",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex SuggestedCommand();
}
