using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Manifests;

public sealed class ExportConsulPetSetTests : FakeShellTest
{
    private string Folder => Path.Combine(Server.Folder, "exported");

    private string[] Files =>
        [
            .. Directory
                .EnumerateFiles(Folder, "*", SearchOption.AllDirectories)
                .Select(file => Path.GetRelativePath(Folder, file).Replace(Path.DirectorySeparatorChar, '/'))
                .Order(StringComparer.Ordinal),
        ];

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Shell.Set("folder", Directory.CreateDirectory(Folder).FullName);
    }

    [Fact]
    public void Layout_determines_the_exported_files()
    {
        Set.Cluster.Put("services", Service("consul"));
        string text = Shell.Ok("Export-ConsulPetSet consul @kube").Output.Single().ToString();
        Assert.Contains("kind: StatefulSet", text, StringComparison.Ordinal);

        Shell.Ok("Export-ConsulPetSet consul $folder/one.yaml @kube -WhatIf");
        Assert.Empty(Files);
        Assert.Empty(Shell.Ok("Export-ConsulPetSet consul $folder/one.yaml @kube").Output);
        Assert.Equal(text, File.ReadAllText(Path.Combine(Folder, "one.yaml")));
        Shell.Ok("Export-ConsulPetSet consul $folder/kinds @kube -Layout Kinds");
        Shell.Ok("Export-ConsulPetSet consul $folder/base @kube -Layout Kustomize");
        Assert.Equal(
            [
                "base/kustomization.yaml",
                "base/service.yaml",
                "base/statefulset.yaml",
                "kinds/service.yaml",
                "kinds/statefulset.yaml",
                "one.yaml",
            ],
            Files
        );
        Assert.Contains(
            "  - statefulset.yaml",
            File.ReadAllText(Path.Combine(Folder, "base", "kustomization.yaml")),
            StringComparison.Ordinal
        );
        Assert.Empty(Server.Writes);

        foreach (string manifest in (string[])["one.yaml", "base", "kinds/*.yaml"])
        {
            Assert.Empty(
                Shell
                    .Ok("Compare-ConsulPetSet consul $manifest @kube", ("manifest", Path.Combine(Folder, manifest)))
                    .Output
            );
        }
    }

    [Fact]
    public void Exports_of_several_sets_can_be_concatenated()
    {
        string both = string.Concat(Shell.Ok("'consul', 'consul' | Export-ConsulPetSet @kube").Output);
        Assert.Equal(2, Shell.Ok("ConvertFrom-PetSetManifest -InputObject $both", ("both", both)).Output.Count);
    }

    [Fact]
    public void Existing_file_is_replaced_only_by_a_complete_one()
    {
        string file = Path.Combine(Folder, "one.yaml");
        File.WriteAllText(file, "old");
        Assert.Equal(
            "ManifestExists",
            Shell.Run("Export-ConsulPetSet consul $file @kube -NoClobber", ("file", file)).ErrorId
        );
        Assert.Equal("ManifestUnwritable", Shell.Run("Export-ConsulPetSet consul $folder @kube").ErrorId);
        Assert.Equal(
            "ManifestUnwritable",
            Shell.Run("Export-ConsulPetSet consul $folder/mistyped/one.yaml @kube").ErrorId
        );
        Assert.Equal("old", File.ReadAllText(file));
        Shell.Ok("Export-ConsulPetSet consul $file @kube", ("file", file));
        Assert.StartsWith("apiVersion: apps/v1", File.ReadAllText(file), StringComparison.Ordinal);
        Assert.Equal(["one.yaml"], Files);
    }

    [Fact]
    public void Export_with_unprotected_secrets_is_refused()
    {
        Set.Change(static set =>
            set["spec"]!["template"]!["spec"]!["containers"]![0]!["args"] = new JsonArray(
                "agent",
                "-server",
                "-encrypt=k0v1=="
            )
        );
        ShellResult refused = Shell.Run("Export-ConsulPetSet consul @kube");
        Assert.Equal("ManifestContainsSecret", refused.ErrorId);
        Assert.DoesNotContain("k0v1", refused.Errors.Single().ToString(), StringComparison.Ordinal);
        Assert.DoesNotMatch(
            "IncludeSecret",
            Shell.Run("Export-ConsulPetSet consul @kube -GitOps").Errors.Single().ErrorDetails.RecommendedAction
        );
        Assert.Contains(
            "k0v1",
            Shell.Ok("Export-ConsulPetSet consul @kube -IncludeSecret").Output.Single().ToString(),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("-GitOps")]
    [InlineData("-Path $folder/one.yaml")]
    public void Export_with_a_password_in_a_URL_is_refused(string parameter)
    {
        Set.Change(static set =>
            set["spec"]!["template"]!["spec"]!["containers"]![0]!["args"] = new JsonArray(
                "agent",
                "-server",
                "-x=http://me:pw@host/"
            )
        );
        ShellResult result = Shell.Run($"Export-ConsulPetSet consul @kube {parameter}");
        Assert.Equal("ManifestContainsSecret", result.ErrorId);
        Assert.Empty(result.Output);
        Assert.Empty(Files);
    }

    private static JsonObject Service(string name) =>
        new()
        {
            ["metadata"] = new JsonObject { ["name"] = name, ["namespace"] = "default" },
            ["spec"] = new JsonObject
            {
                ["clusterIP"] = "None",
                ["selector"] = new JsonObject { ["app"] = "consul" },
            },
        };
}
