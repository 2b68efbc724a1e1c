using System.Collections.Specialized;
using System.Management.Automation;

namespace ConsulPets.Tests.Manifests;

public sealed class ConvertFromPetSetManifestTests : FakeShellTest
{
    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        ExampleManifests.CopyTo(Fake);
    }

    [Theory]
    [InlineData("ConvertFrom-PetSetManifest $file")]
    [InlineData("ConvertFrom-PetSetManifest -Path $folder/*-petset.yml")]
    [InlineData("ConvertFrom-PetSetManifest -LiteralPath $file")]
    [InlineData("[IO.FileInfo]::new($file) | ConvertFrom-PetSetManifest")]
    [InlineData("[IO.File]::ReadAllLines($file) | ConvertFrom-PetSetManifest")]
    [InlineData("[IO.File]::ReadAllText($file) | ConvertFrom-PetSetManifest")]
    [InlineData("ConvertFrom-PetSetManifest -InputObject ([IO.File]::ReadAllText($file))")]
    [InlineData("ConvertFrom-PetSetManifest $file | ConvertFrom-PetSetManifest")]
    [InlineData("(ConvertFrom-PetSetManifest $file).Content | ConvertFrom-PetSetManifest")]
    public void Manifest_is_converted_equally_from_every_kind_of_input(string command)
    {
        ShellResult result = Shell.Ok(command);
        Assert.Equal(["Service", "StatefulSet"], result.Output.Select(static item => item.Properties["Kind"].Value));
        var set = (OrderedDictionary)result.Output[1].Properties["Content"].Value;
        Assert.Equal("apps/v1", set["apiVersion"]);
        Assert.Equal(3L, ((OrderedDictionary)set["spec"]!)["replicas"]);
    }

    [Fact]
    public void Invalid_manifest_does_not_stop_the_conversion_of_others()
    {
        ShellResult result = Shell.Run(
            "ConvertFrom-PetSetManifest $folder/broken.yml, $folder/none.yml, $folder/none-*.yml, "
                + "$folder/consul-daemonset.yml"
        );
        Assert.Equal(
            ["ManifestInvalid", "ManifestUnreadable", "ManifestUnreadable"],
            result.Errors.Select(static error => error.FullyQualifiedErrorId.Split(',')[0])
        );
        Assert.Equal(
            $"{Path.Combine(Server.Folder, "broken.yml")}, line 2, column 7: "
                + "While scanning a quoted scalar, found unexpected end of stream.",
            result.Errors[0].ErrorDetails.Message
        );
        Assert.Equal(ErrorCategory.InvalidData, result.Errors[0].CategoryInfo.Category);
        Assert.All(result.Errors, static error => Assert.NotEmpty(error.ErrorDetails.RecommendedAction));
        Assert.Equal(["Service", "DaemonSet"], result.Output.Select(static item => item.Properties["Kind"].Value));
    }

    [Fact]
    public void AsYaml_returns_one_text_for_each_file_and_warnings()
    {
        ShellResult result = Shell.Ok("ConvertFrom-PetSetManifest $folder/consul-*.yml -AsYaml -Verbose");
        Assert.Equal(2, result.Output.Count);
        Assert.All(result.Output, static text =>
            Assert.Contains("\nkind: ", (string)text.BaseObject, StringComparison.Ordinal)
        );
        Assert.Equal(3, result.Warnings.Count);
        Assert.Contains(result.Verbose, static told => told.Contains("spec.selector: added", StringComparison.Ordinal));
    }

    [Fact]
    public void Tables_show_the_changes_and_their_reasons()
    {
        string table = Shell.Show("ConvertFrom-PetSetManifest $file");
        Assert.Matches(@"StatefulSet +consul +apps/v1 +25 +12 +2", table);
        string changes = Shell.Show("(ConvertFrom-PetSetManifest $file).Changes");
        Assert.Contains("Object: StatefulSet consul", changes, StringComparison.Ordinal);
        Assert.Contains("apiVersion: apps/v1alpha1 -> apps/v1", changes, StringComparison.Ordinal);
        Assert.Contains("PetSet became StatefulSet in Kubernetes 1.5", changes, StringComparison.Ordinal);
        Assert.Contains("args[4]: -recursor", changes, StringComparison.Ordinal);
    }
}
