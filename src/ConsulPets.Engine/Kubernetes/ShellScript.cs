namespace ConsulPets.Engine.Kubernetes;

/// <summary>The <c>.sh</c> files of this project, which run in Pods.</summary>
internal static class ShellScript
{
    /// <summary>
    /// Returns a script without its comments and empty lines, because the request for a command has it in its URL.
    /// </summary>
    public static string ReadWithoutComments(string name) =>
        string.Join('\n', Read(name).Split('\n').Where(static line => line.Length > 0 && line[0] != '#'));

    public static string Read(string name)
    {
        using var reader = new StreamReader(typeof(ShellScript).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }
}
