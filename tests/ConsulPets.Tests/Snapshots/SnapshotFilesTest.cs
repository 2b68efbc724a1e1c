namespace ConsulPets.Tests.Snapshots;

/// <summary>The base of tests that need snapshot files.</summary>
public abstract class SnapshotFilesTest : FolderTest
{
    private protected static readonly string Recorded = Repository.PathOf(
        "tests",
        "ConsulPets.Engine.Tests",
        "Recorded",
        "consul-1.22",
        "snapshot.snap"
    );

    protected SnapshotFilesTest()
    {
        Directory.CreateDirectory(Path.Combine(Folder, "older"));
        File.Copy(Recorded, Path.Combine(Folder, "good.snap"));
        File.Copy(Recorded, Path.Combine(Folder, "[1].snap"));
        File.WriteAllText(Path.Combine(Folder, "bad.snap"), "not a snapshot");
    }

    // The tests' sessions have no Set-Location.
    protected static string In(string folder) => $"$null = $ExecutionContext.SessionState.Path.SetLocation('{folder}')";
}
