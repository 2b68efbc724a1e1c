using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Contract;

/// <summary>The settings that a machine needs if it has only a newer .NET than 10.</summary>
public sealed class SdkTests
{
    // "latestMajor" would also select a newer SDK on a machine that has both.
    [Fact]
    public void Newer_SDK_is_selected_only_if_the_SDK_10_is_missing() =>
        Assert.Equal("major", (string?)Read(Repository.PathOf("global.json"))["sdk"]?["rollForward"]);

    [Fact]
    public void Help_builder_starts_on_a_newer_runtime()
    {
        // The help builder has the same configuration and framework as this project.
        string output = Path.GetRelativePath(Repository.PathOf("tests/ConsulPets.Tests"), AppContext.BaseDirectory);
        string file = Repository.PathOf(
            "src/ConsulPets.HelpBuilder",
            output,
            "ConsulPets.HelpBuilder.runtimeconfig.json"
        );
        Assert.Equal("Major", (string?)Read(file)["runtimeOptions"]?["rollForward"]);
    }

    [Fact]
    public void PowerShell_of_the_tests_starts_on_a_newer_runtime() =>
        Assert.Equal("Major", Environment.GetEnvironmentVariable("DOTNET_ROLL_FORWARD"));

    private static JsonNode Read(string file) => JsonNode.Parse(File.ReadAllText(file))!;
}
