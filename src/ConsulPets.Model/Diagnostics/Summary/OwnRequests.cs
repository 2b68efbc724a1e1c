using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Finds the errors that requests of this module, also of earlier commands, have left in a log.</summary>
internal static partial class OwnRequests
{
    /// <summary>Returns whether a line is about a test write or a request for a test certificate.</summary>
    public static bool IsAboutProbe(string line) =>
        line.Contains(WriteProbeResult.Key, StringComparison.Ordinal)
        || line.Contains(SigningAttempt.ServicePrefix, StringComparison.Ordinal);

    /// <summary>
    /// Returns the logs of servers without these errors. A server logs only the address of a sender, but each
    /// observation asks for <c>/v1/operator</c>, which applications do not.
    /// </summary>
    public static ContainerLines[] RemoveErrors(ContainerLines[] logs)
    {
        HashSet<string> ownSenders =
        [
            .. from line in logs.SelectMany(static log => log.Lines)
            let read = FailedReadPattern().Match(line.Text)
            where read.Groups["operator"].Success
            select read.Groups["sender"].Value,
        ];
        return [.. logs.Select(log => log with { Lines = [.. log.Lines.Where(line => !IsOwn(line.Text))] })];

        bool IsOwn(string line) =>
            IsAboutProbe(line) || ownSenders.Contains(FailedReadPattern().Match(line).Groups["sender"].Value);
    }

    // The error for a key or a snapshot stays, because it can be the only sign of a fault.
    [GeneratedRegex(
        @"Request error(?=.*method\W+GET)(?=.*url\W+v1/((?<operator>operator/)|(?!kv/|snapshot)))"
            + """.*?\bfrom[=:"]+(?<sender>[^\s"]+):\d"""
    )]
    private static partial Regex FailedReadPattern();
}
