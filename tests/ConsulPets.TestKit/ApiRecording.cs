using System.IO.Compression;
using System.Text.Json;

namespace ConsulPets.TestKit;

/// <summary>What an API server, and Consul behind its proxy, have responded to the commands that check a set.</summary>
/// <param name="Responses">The key is the method, the path, and the unescaped query of the request.</param>
public sealed record ApiRecording(
    DateTimeOffset Time,
    string Namespace,
    string PetSet,
    SortedDictionary<string, ApiResponse> Responses
)
{
    public static ApiRecording Load(string name)
    {
        using var stream = new GZipStream(File.OpenRead(GetPath(name)), CompressionMode.Decompress);
        return JsonSerializer.Deserialize<ApiRecording>(stream)!;
    }

    public void Save(string name)
    {
        using var stream = new GZipStream(File.Create(GetPath(name)), CompressionLevel.SmallestSize);
        JsonSerializer.Serialize(stream, this);
    }

    private static string GetPath(string name) =>
        Repository.PathOf("tests", "ConsulPets.Tests", "Health", "Recorded", $"{name}.json.gz");
}

public sealed record ApiResponse(int Status, string Body);
