namespace ConsulPets.Tests;

/// <summary>The manifests in docs/examples, and one with a syntax error.</summary>
internal static class ExampleManifests
{
    /// <summary>
    /// Writes them to the server's folder. Sets $folder to that folder, and $file to the manifest of the PetSet.
    /// </summary>
    public static void CopyTo(FakeShell fake)
    {
        string folder = fake.Server.Folder;
        foreach (string file in Directory.EnumerateFiles(Repository.PathOf("docs", "examples"), "*.yml"))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }

        File.WriteAllText(Path.Combine(folder, "broken.yml"), "apiVersion: v1\nkind: \"Service\n");
        fake.Shell.Set("folder", folder);
        fake.Shell.Set("file", Path.Combine(folder, "consul-petset.yml"));
    }
}
