namespace ConsulPets.Tests.Manifests;

/// <summary>Manifests just below the limits of about_ConsulPets.</summary>
public sealed class ManifestLimitTests : FolderTest
{
    // .NET uses 75 percent of the memory of a container.
    private const string HeapOf512MiB = "0x18000000";

    private static string Head(string name) => $"---\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\n";

    [Theory]
    [InlineData(495, 1000)]
    [InlineData(1, 495_000)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Million_values_fit_a_container_of_512_MiB(int objects, int keys)
    {
        string data = string.Concat(Enumerable.Range(0, keys).Select(static key => $"  k{key}: v\n"));
        string file = Write(
            string.Concat(
                Enumerable.Range(0, objects).Select(number => $"{Head($"c{number}")}status: {{}}\ndata:\n{data}")
            )
        );

        string[] output = FreshProcess.Run(
            $"Import-Module '{Repository.Manifest}'; @(Compare-ConsulPetSet consul '{file}' -KubeConfig "
                + $"'{Server.KubeConfig}' | Where-Object Desired -eq exists).Count",
            environment: ("DOTNET_GCHeapHardLimit", HeapOf512MiB)
        );

        Assert.Equal(
            [$"{objects}"],
            output.Where(static line => !line.StartsWith("loaded: ", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Comparison_accepts_the_depth_that_the_conversion_accepts()
    {
        Set.PutSecret("deep", "key", "value");
        string Nested(int levels) =>
            Write(
                $"{Head("deep").Replace("ConfigMap", "Secret", StringComparison.Ordinal)}a: "
                    + $"{new string('[', levels)}1{new string(']', levels)}\n"
            );
        int deepest = Enumerable
            .Range(90, 20)
            .Last(levels => Shell.Run($"ConvertFrom-PetSetManifest '{Nested(levels)}'").Errors.Count == 0);

        Assert.Contains(
            "a",
            Shell
                .Ok($"(Compare-ConsulPetSet consul '{Nested(deepest)}' @kube).Path")
                .Output.Select(static path => $"{path}")
        );
    }

    private string Write(string objects)
    {
        string file = Path.Combine(Folder, "consul.yaml");
        File.WriteAllText(file, $"{string.Join('\n', Shell.Ok("Export-ConsulPetSet consul @kube").Output)}\n{objects}");
        return file;
    }
}
