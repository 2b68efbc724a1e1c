using System.Management.Automation;
using ConsulPets.Engine.Backups;

namespace ConsulPets.Hosting;

/// <summary>
/// Records who changes a pet set, and which data it has. Each command runs its writes through this class, after the
/// user has confirmed them.
/// </summary>
internal static class CommandEvents
{
    // Other text can be a secret or a local path.
    private static readonly string[] PublicTextParameters = ["Image", "To", "StopAfter", "StorageSize", "StorageClass"];
    private static readonly string[] ReportingParameters = ["Wait", "PassThru", "TimeoutSeconds"];
    private static readonly string[] LocationParameters =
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
    public static async Task RunWithEventsAsync(
        this AsyncCmdlet cmdlet,
        ClusterConnection cluster,
        ObservedWorkload set,
        Func<Task> change,
        string? subject = null,
        string changes = ""
    )
    {
        var recorder = new ChangeRecorder(cluster, DescribeCommand(cmdlet, subject)) { Changes = changes };
        await recorder.RunAsync(
            _ => Task.FromResult<ObservedWorkload?>(set),
            WithStopMessage(cmdlet, set.FullName, change),
            cmdlet.StopToken
        );
        await IdentityRecorder.RecordAsync(cluster, set, cmdlet.StopToken);
        await new StoredManifest(cluster, set).RefreshAsync(cmdlet.StopToken);
    }

    /// <summary>Runs a change between two Events, for a set that can be missing before or after it.</summary>
    public static async Task RunWithEventsAsync(
        this AsyncCmdlet cmdlet,
        ClusterConnection cluster,
        string namespaceName,
        string set,
        Func<Task> change
    )
    {
        var recorder = new ChangeRecorder(cluster, DescribeCommand(cmdlet, null));
        await recorder.RunAsync(
            FindSetAsync,
            WithStopMessage(cmdlet, $"{namespaceName}/{set}", change),
            cmdlet.StopToken
        );
        await new IdentityRecorder(cluster, namespaceName, set).RecordAsync(cmdlet.StopToken);

        async Task<ObservedWorkload?> FindSetAsync(CancellationToken cancellationToken)
        {
            IReadOnlyList<ObservedWorkload> workloads = await cluster.Observer.FindWorkloadsAsync(
                namespaceName,
                set,
                cancellationToken
            );
            return workloads.Count > 0 ? workloads[0] : null;
        }
    }

    // Ctrl-C during a change is never silent. A command can have a more exact line.
    private static Func<Task> WithStopMessage(AsyncCmdlet cmdlet, string target, Func<Task> change) =>
        async () =>
        {
            Func<string?>? originalDescribeStop = cmdlet.DescribeStop;
            string defaultMessage =
                $"{cmdlet.MyInvocation.MyCommand.Name} was stopped while it changed {target}. "
                + "To continue, run the command again.";
            cmdlet.DescribeStop = () => originalDescribeStop?.Invoke() ?? defaultMessage;
            await change();
            cmdlet.DescribeStop = originalDescribeStop;
        };

    private static string DescribeCommand(AsyncCmdlet cmdlet, string? subject)
    {
        string[] omittedParameters =
        [
            .. LocationParameters,
            .. ReportingParameters,
            .. Cmdlet.CommonParameters,
            .. Cmdlet.OptionalCommonParameters,
        ];
        List<string> words = [$"{cmdlet.MyInvocation.MyCommand.Name} {subject}".TrimEnd()];
        foreach ((string name, object value) in cmdlet.MyInvocation.BoundParameters)
        {
            if (!omittedParameters.Contains(name))
            {
                words.Add(DescribeParameter(name, value));
            }
        }

        return string.Join(' ', words);
    }

    private static string DescribeParameter(string name, object value)
    {
        if (value is SwitchParameter flag)
        {
            return flag ? $"-{name}" : $"-{name}:$false";
        }

        bool canShowValue = value is ValueType || PublicTextParameters.Contains(name);
        return canShowValue ? FormattableString.Invariant($"-{name} {value}") : $"-{name} ...";
    }
}
