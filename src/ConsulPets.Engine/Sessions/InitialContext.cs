using ConsulPets.Sessions;

namespace ConsulPets.Engine.Sessions;

/// <summary>The current context at the time when a session was opened.</summary>
internal sealed class InitialContext(KubernetesConnection connection)
{
    private readonly KubeContext? ofKubectl = Read(kubeConfig: null);
    private readonly KubeContext? ofSpecifiedFile = ReadSpecifiedFile(connection);

    /// <inheritdoc cref="KubeContext.DescribeSwitch"/>
    public string? DescribeSwitch()
    {
        var session = new KubeContext(connection.Context, connection.Server);
        return session.DescribeSwitch(ofKubectl, Read(kubeConfig: null))
            ?? session.DescribeSwitch(ofSpecifiedFile, ReadSpecifiedFile(connection));
    }

    private static KubeContext? ReadSpecifiedFile(KubernetesConnection connection) =>
        connection.Choice.KubeConfig is { } file ? Read(file) : null;

    private static KubeContext? Read(string? kubeConfig)
    {
        if (
            KubeConfigLoader.ReadSelection(new ClusterChoice(kubeConfig, null)) is not { Context.Length: > 0 } selection
        )
        {
            return null;
        }

        _ = Uri.TryCreate(selection.Server, UriKind.Absolute, out Uri? server);
        return new KubeContext(selection.Context, server);
    }
}
