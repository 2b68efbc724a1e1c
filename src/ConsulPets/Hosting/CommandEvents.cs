using System.Management.Automation;
using ConsulPets.Engine.Backups;

namespace ConsulPets.Hosting;

/// <summary>
/// Records who changes a pet set. Each command runs its writes through this class, after the user has confirmed them.
/// </summary>
internal static class CommandEvents
{
    // Other text can be a secret or a local path.
    private static readonly string[] PublicText = ["Image", "To", "StopAfter", "StorageSize", "StorageClass"];
    private static readonly string[] Reporting = ["Wait", "PassThru", "TimeoutSeconds"];
    private static readonly string[] Location =
    [
        "PetSet",
        "Name",
        "NodeId",
        "InputObject",
        "Row",
        "Namespace",
        "Context",
        "KubeConfig",
        "Session",
        "Token",
    ];

    /// <summary>
    /// Runs a change between two Events. The subject is the part of the set that changes, for example a server.
    /// </summary>
    public static async Task RecordAsync(
        this AsyncCmdlet cmdlet,
        ClusterConnection cluster,
        ObservedWorkload set,
        Func<Task> change,
        string? subject = null,
        string changes = ""
    )
    {
        var recorder = new ChangeRecorder(cluster, Describe(cmdlet, subject)) { Changes = changes };
        await recorder.RunAsync(
            _ => Task.FromResult<ObservedWorkload?>(set),
            Announced(cmdlet, set.FullName, change),
            cmdlet.StopToken
        );
        await new StoredManifest(cluster, set).RefreshAsync(cmdlet.StopToken);
    }

    /// <summary>Runs a change between two Events, for a set that can be missing before or after it.</summary>
    public static Task RecordAsync(
        this AsyncCmdlet cmdlet,
        ClusterConnection cluster,
        string namespaceName,
        string set,
        Func<Task> change
    ) =>
        new ChangeRecorder(cluster, Describe(cmdlet, null)).RunAsync(
            async cancellationToken =>
                await cluster.Observer.FindWorkloadsAsync(namespaceName, set, cancellationToken) is [var found, ..]
                    ? found
                    : null,
            Announced(cmdlet, $"{namespaceName}/{set}", change),
            cmdlet.StopToken
        );

    // Ctrl-C during a change is never silent. A command can have a more exact line.
    private static Func<Task> Announced(AsyncCmdlet cmdlet, string target, Func<Task> change) =>
        async () =>
        {
            Func<string?>? own = cmdlet.DescribeStop;
            string general =
                $"{cmdlet.MyInvocation.MyCommand.Name} was stopped while it changed {target}. "
                + "To continue, run the command again.";
            cmdlet.DescribeStop = () => own?.Invoke() ?? general;
            await change();
            cmdlet.DescribeStop = own;
        };

    private static string Describe(AsyncCmdlet cmdlet, string? subject)
    {
        IEnumerable<string> parameters = cmdlet
            .MyInvocation.BoundParameters.ExceptBy(
                [.. Location, .. Reporting, .. Cmdlet.CommonParameters, .. Cmdlet.OptionalCommonParameters],
                static bound => bound.Key
            )
            .Select(static bound =>
                bound.Value switch
                {
                    SwitchParameter flag => flag ? $"-{bound.Key}" : $"-{bound.Key}:$false",
                    _ when bound.Value is ValueType || PublicText.Contains(bound.Key) => FormattableString.Invariant(
                        $"-{bound.Key} {bound.Value}"
                    ),
                    _ => $"-{bound.Key} ...",
                }
            );
        return string.Join(' ', parameters.Prepend($"{cmdlet.MyInvocation.MyCommand.Name} {subject}".TrimEnd()));
    }
}
