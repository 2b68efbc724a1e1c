using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class AdoptionTests
{
    private const string Old = "mirror/consul:1.22.7";
    private const string New = "mirror/consul:2.1.0";

    [Theory]
    [InlineData(null, "2.1.0", "docker.io/hashicorp/consul:2.1.0")]
    [InlineData(null, "unordered 1.8.7", "docker.io/hashicorp/consul:1.8.7")]
    [InlineData(null, "unordered 2.1.0 1.22.7", "docker.io/hashicorp/consul:2.1.0")]
    [InlineData(null, "1.22.7 2.1.0 1.22.7", "docker.io/hashicorp/consul:1.22.7")]
    [InlineData(Old, "1.22.7 2.1.0", New)]
    [InlineData(Old, "1.22.7|1.22.7 2.1.0|", New)]
    [InlineData(Old, "1.22.7 2.1.0 1.22.7", Old)]
    [InlineData(Old, "unordered 1.22.7 1.21.0|1.22.7", Old)]
    [InlineData(Old, "", Old)]
    [InlineData(New, "1.22.7", Old)]
    [InlineData(New, "1.22.7 2.1.0 1.22.7", New)]
    [InlineData(New, "unordered 2.1.0 1.22.7", New)]
    [InlineData("mirror/consul:1.22", "1.22.7", "mirror/consul:1.22")]
    [InlineData("mirror/own:7", "1.22.7", "mirror/own:7")]
    public void Servers_start_with_the_version_of_their_data(string? recorded, string volumes, string expected)
    {
        (string? image, RolloutFinding finding) = Adopt(recorded, volumes, null);
        Assert.Equal((expected, null, 0), (image, finding.Refusal, finding.Risks.Count));
    }

    [Theory]
    [InlineData(null, "", null, ErrorId.LeftoverVolumes, 0)]
    [InlineData(Old, "unordered 1.22.7 2.1.0", null, ErrorId.LeftoverVolumes, 0)]
    [InlineData(Old, "unordered 1.22.7 2.1.0", Old, null, 1)]
    [InlineData(Old, "unordered 1.22.7 2.1.0", New, null, 0)]
    [InlineData(Old, "1.22.7 2.1.0", Old, ErrorId.ConsulDowngrade, 1)]
    [InlineData(Old, "1.22.7 2.1.0", New, null, 0)]
    [InlineData(null, "1.8.7", New, ErrorId.UpgradeNotSupported, 1)]
    [InlineData(null, "2.1.0", "hashicorp/consul-enterprise:2.1.0-ent", null, 0)]
    public void Version_never_changes_silently(
        string? recorded,
        string volumes,
        string? specified,
        ErrorId? error,
        int risks
    )
    {
        RolloutFinding finding = Adopt(recorded, volumes, specified).Finding;
        Assert.Equal((error, risks), (finding.Refusal?.ErrorId, finding.Risks.Count));
    }

    private static (string? Image, RolloutFinding Finding) Adopt(string? recorded, string volumes, string? specified) =>
        StoppedData.ChooseImageForVolumes(
            "consul",
            recorded,
            DataVersions.Parse(volumes.Split('|')),
            specified,
            force: false
        );
}
