namespace ConsulPets.Tests;

/// <summary>The base of test classes in which each test also has an empty folder.</summary>
public abstract class FolderTest : FakeShellTest, IDisposable
{
    protected string Folder { get; } = Directory.CreateTempSubdirectory("consulpets-").FullName;

    public void Dispose()
    {
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    protected string Read(string file) => File.ReadAllText(Path.Combine(Folder, file));
}
