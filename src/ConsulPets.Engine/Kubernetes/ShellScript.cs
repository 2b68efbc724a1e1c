namespace ConsulPets.Engine.Kubernetes;

/// <summary>The <c>.sh</c> files of this project, which run in Pods.</summary>
internal static class ShellScript
{
    public static string Read(string name)
    {
        using var reader = new StreamReader(typeof(ShellScript).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }
}
