using System.Collections.Specialized;
using System.Management.Automation;

namespace ConsulPets.Tests.Manifests;

/// <summary>Commands that read manifests.</summary>
public sealed class ManifestTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-manifests-").FullName;
    private readonly Shell shell = new();

    public ManifestTests()
    {
        foreach (string file in Directory.EnumerateFiles(Repository.PathOf("docs", "examples"), "*.yml"))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }

        File.WriteAllText(Path.Combine(folder, "broken.yml"), "apiVersion: v1\nkind: \"Service\n");
        shell.Set("folder", folder);
        shell.Set("file", Path.Combine(folder, "consul-petset.yml"));
    }

    public void Dispose()
    {
        shell.Dispose();
        Directory.Delete(folder, recursive: true);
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
        ShellResult result = shell.Ok(command);
        Assert.Equal(["Service", "StatefulSet"], result.Output.Select(static item => item.Properties["Kind"].Value));
        var set = (OrderedDictionary)result.Output[1].Properties["Content"].Value;
        Assert.Equal("apps/v1", set["apiVersion"]);
        Assert.Equal(3L, ((OrderedDictionary)set["spec"]!)["replicas"]);
    }

    [Fact]
    public void Invalid_manifest_does_not_stop_the_conversion_of_others()
    {
        ShellResult result = shell.Run("ConvertFrom-PetSetManifest $folder/broken.yml, $folder/none.yml, $folder/none-*.yml, $folder/consul-daemonset.yml");
        Assert.Equal(
            ["ManifestInvalid", "ManifestUnreadable", "ManifestUnreadable"],
            result.Errors.Select(static error => error.FullyQualifiedErrorId.Split(',')[0])
        );
        Assert.Equal($"{folder}/broken.yml, line 2, column 7: the quotation mark is not closed.", result.Errors[0].ErrorDetails.Message);
        Assert.Equal(ErrorCategory.InvalidData, result.Errors[0].CategoryInfo.Category);
        Assert.All(result.Errors, static error => Assert.NotEmpty(error.ErrorDetails.RecommendedAction));
        Assert.Equal(["Service", "DaemonSet"], result.Output.Select(static item => item.Properties["Kind"].Value));
    }

    [Fact]
    public void AsYaml_returns_one_text_for_each_file_and_warnings()
    {
        ShellResult result = shell.Ok("ConvertFrom-PetSetManifest $folder/consul-*.yml -AsYaml -Verbose");
        Assert.Equal(2, result.Output.Count);
        Assert.All(result.Output, static text => Assert.Contains("\nkind: ", (string)text.BaseObject, StringComparison.Ordinal));
        Assert.Equal(3, result.Warnings.Count);
        Assert.Contains(result.Verbose, static told => told.Contains("spec.selector: added", StringComparison.Ordinal));
    }

    [Fact]
    public void Tables_show_the_changes_and_their_reasons()
    {
        string table = shell.Show("ConvertFrom-PetSetManifest $file");
        Assert.Matches(@"StatefulSet +consul +apps/v1 +25 +12 +2", table);
        string changes = shell.Show("(ConvertFrom-PetSetManifest $file).Changes");
        Assert.Contains("Object: StatefulSet consul", changes, StringComparison.Ordinal);
        Assert.Contains("apiVersion: apps/v1alpha1 -> apps/v1", changes, StringComparison.Ordinal);
        Assert.Contains("PetSet became StatefulSet in Kubernetes 1.5", changes, StringComparison.Ordinal);
        Assert.Contains("args[4]: -recursor", changes, StringComparison.Ordinal);
    }

    [Fact]
    public async Task WhatIf_plans_a_set_from_a_manifest()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        (string, object?) file = ("file", Path.Combine(folder, "consul-petset.yml"));
        ShellResult planned = fake.Shell.Ok("New-ConsulPetSet -Manifest $file -Name old @kube -WhatIf", file);
        Assert.Contains(planned.Warnings, static warning => warning.Contains("containers[0].image", StringComparison.Ordinal));
        Assert.DoesNotContain(
            fake.Shell.Ok("New-ConsulPetSet -Manifest $file -Name old @kube -Image hashicorp/consul:1.21.4 -WhatIf", file).Warnings,
            static warning => warning.Contains("containers[0].image", StringComparison.Ordinal)
        );
        Assert.Empty(fake.Server.Writes);
        Assert.Contains("apply the Service old", fake.Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Contains("apply the PodDisruptionBudget old", fake.Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Contains("apply the StatefulSet old (3 servers, consul)", fake.Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-Manifest ([IO.File]::ReadAllLines($file))")]
    [InlineData("-Manifest ([IO.File]::ReadAllText($file))")]
    [InlineData("-Manifest $file*")]
    public async Task Manifest_can_be_a_text_or_its_lines(string parameter)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        fake.Shell.Ok($"New-ConsulPetSet {parameter} -Name old @kube -WhatIf", ("file", Path.Combine(folder, "consul-petset.yml")));
        Assert.Contains("apply the StatefulSet old", fake.Shell.Host.Screen, StringComparison.Ordinal);
    }

    public static TheoryData<string, string> Refused =>
        new()
        {
            { "-Manifest $folder/broken.yml", "ManifestInvalid" },
            { "-Manifest $folder/none.yml", "ManifestUnreadable" },
            { "-Manifest @{ apiVersion = 'v1'; kind = 'Service'; metadata = @{ name = 'x' } }", "ManifestHasNoPetSet" },
            { "-Manifest $folder/consul-petset.yml, $folder/consul-daemonset.yml", "ManifestHasMultiplePetSets" },
            { "-Manifest $folder/consul-petset.yml -Name My_Set", "NameInvalid" },
            { "-Manifest $folder/consul-petset.yml -Name old -Replicas 4", "EvenReplicas" },
            { "-Manifest $folder/consul-petset.yml -Name old -Replicas 0", "ParameterArgumentValidationError" },
            {
                "-Manifest $folder/consul-petset.yml, @{ apiVersion = 'v1'; kind = 'ConfigMap'; metadata = @{ name = 'x'; namespace = 'elsewhere' } } -Name "
                    + "old",
                "ManifestNamespaceMismatch"
            },
            {
                "-Manifest $folder/consul-petset.yml, @{ apiVersion = 'none.example/v1'; kind = 'Thing'; metadata = @{ name = 'x' } } -Name old",
                "ManifestKindNotServed"
            },
            { "-Manifest $folder/consul-petset.yml -Name old -Datacenter east", "AmbiguousParameterSet" },
        };

    [Theory]
    [MemberData(nameof(Refused))]
    public async Task Manifest_without_a_set_is_rejected(string parameters, string errorId)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        ShellResult result = fake.Shell.Run($"New-ConsulPetSet {parameters} @kube", ("folder", folder));
        Assert.Equal(errorId, Assert.Single(result.Errors).FullyQualifiedErrorId.Split(',')[0]);
        Assert.Empty(fake.Server.Writes);
    }
}
