namespace ConsulPets.Cluster.Tests;

/// <summary>A folder for the copies that a repair saves, outside of the one that is searched for secrets.</summary>
internal sealed class SavedData : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("consulpets-").FullName;

    public string[] Files => Directory.GetFiles(Path);

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
