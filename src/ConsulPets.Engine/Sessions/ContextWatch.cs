namespace ConsulPets.Engine.Sessions;

/// <summary>Notices that the user points kubectl to another kubeconfig, context, cluster, or namespace.</summary>
internal sealed class ContextWatch
{
    private readonly string variable = ReadVariable();

    // The choice keeps full paths, so a change of the current folder is not a switch.
    private readonly ClusterChoice choice = new(null, null);
    private readonly KubeConfigSelection? selection;
    private string? stamp;

    public ContextWatch()
    {
        stamp = ReadStamp();
        selection = KubeConfigLoader.ReadSelection(choice);
    }

    /// <summary>Whether <see cref="Check"/> has ever seen a switch. A switch back is a later choice too.</summary>
    public bool HasSwitched { get; private set; }

    public void Check()
    {
        HasSwitched = HasSwitched || ReadVariable() != variable || HasOtherSelection();
    }

    private static string ReadVariable() => Environment.GetEnvironmentVariable("KUBECONFIG") ?? string.Empty;

    // A user who specifies -KubeConfig may have no access to the default files.
    private string? ReadStamp()
    {
        try
        {
            return KubeConfigLoader.GetStamp(choice);
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            return null;
        }
    }

    private bool HasOtherSelection()
    {
        string? currentStamp = ReadStamp();

        // A kubeconfig can be unreadable for a moment while a program writes it.
        if (currentStamp == stamp || KubeConfigLoader.ReadSelection(choice) is not { } currentSelection)
        {
            return false;
        }

        stamp = currentStamp;
        return currentSelection != selection;
    }
}
