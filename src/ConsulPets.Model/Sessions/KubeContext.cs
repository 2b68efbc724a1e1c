namespace ConsulPets.Sessions;

/// <summary>A context of a kubeconfig, and the API server of its cluster.</summary>
internal sealed record KubeContext(string? Name, Uri? Server)
{
    /// <summary>
    /// Returns a sentence if the user has switched to another context than this one of a session. Otherwise, null.
    /// </summary>
    /// <param name="initial">The current context when the session was opened. Null if there was none.</param>
    /// <param name="current">The current context now. Null if there is none.</param>
    public string? DescribeSwitch(KubeContext? initial, KubeContext? current)
    {
        if (current is null || current == initial || current == this)
        {
            return null;
        }

        return $"The command changes {this}, where your default session is, but you have since switched to {current}. "
            + "To choose the cluster, specify -Context, or run Disconnect-ConsulPetSet.";
    }

    public override string ToString() => $"the context '{Name}' ({Server?.Authority ?? "no server"})";
}
