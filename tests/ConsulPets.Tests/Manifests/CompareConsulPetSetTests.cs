namespace ConsulPets.Tests.Manifests;

public sealed class CompareConsulPetSetTests : FakeShellTest
{
    [Fact]
    public void Difference_is_shown_with_both_values()
    {
        string manifest = Shell.Ok("Export-ConsulPetSet consul @kube").Output.Single().ToString();
        Assert.Empty(Shell.Ok("Compare-ConsulPetSet consul $manifest @kube", ("manifest", manifest)).Output);
        string table = Shell.Show(
            "Compare-ConsulPetSet consul $manifest @kube",
            ("manifest", manifest.Replace("replicas: 3", "replicas: 5", StringComparison.Ordinal))
        );
        Assert.Contains("Object: StatefulSet default/consul", table, StringComparison.Ordinal);
        Assert.Matches(@"spec\.replicas +3 +5", table);
    }

    [Fact]
    public void Text_that_looks_like_the_live_number_is_quoted()
    {
        string manifest = Shell.Ok("Export-ConsulPetSet consul @kube").Output.Single().ToString();
        string table = Shell.Show(
            "Compare-ConsulPetSet consul $manifest @kube",
            ("manifest", manifest.Replace("containerPort: 8500", "containerPort: '8500'", StringComparison.Ordinal))
        );
        Assert.Matches("8500 +\"8500\"", table);
    }

    [Theory]
    [InlineData("consul", "PetSetNotManaged")]
    [InlineData(
        "consul @{ apiVersion = 'v1'; kind = 'Service'; metadata = @{ name = 'consul' } }",
        "PetSetNotInManifest"
    )]
    [InlineData(
        "consul ($set + @{ metadata = @{ name = 'consul'; namespace = 'elsewhere' } })",
        "ManifestNamespaceMismatch"
    )]
    [InlineData("consul \"a: [`n\"", "ManifestInvalid")]
    public void Impossible_comparison_is_refused(string parameters, string errorId)
    {
        const string Spec = "@{ template = @{ metadata = @{ labels = @{ a = 'b' } }; spec = @{ containers = @() } } }";
        ShellResult result = Shell.Run(
            $"$set = @{{ apiVersion = 'apps/v1'; kind = 'StatefulSet'; spec = {Spec} }}; "
                + $"Compare-ConsulPetSet {parameters} @kube"
        );
        Assert.Equal((errorId, 1), (result.ErrorId, result.Errors.Count));
        Assert.Empty(Server.Writes);
    }
}
