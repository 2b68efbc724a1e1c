using System.Management.Automation;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Manifests;

/// <summary>Export, comparison, and import of pet sets.</summary>
public sealed class LiveManifestTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-live-").FullName;

    private string[] Files =>
        [
            .. Directory
                .EnumerateFiles(folder, "*", SearchOption.AllDirectories)
                .Select(file => Path.GetRelativePath(folder, file))
                .Order(StringComparer.Ordinal),
        ];

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Layout_determines_the_exported_files()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        fake.Set.Cluster.Put("services", Service("consul"));
        (string, object?) place = ("folder", folder);
        string text = fake.Shell.Ok("Export-ConsulPetSet consul @kube").Output.Single().ToString();
        Assert.Contains("kind: StatefulSet", text, StringComparison.Ordinal);

        fake.Shell.Ok("Export-ConsulPetSet consul $folder/one.yaml @kube -WhatIf", place);
        Assert.Empty(Files);
        Assert.Empty(fake.Shell.Ok("Export-ConsulPetSet consul $folder/one.yaml @kube", place).Output);
        Assert.Equal(text, File.ReadAllText(Path.Combine(folder, "one.yaml")));
        fake.Shell.Ok("Export-ConsulPetSet consul $folder/kinds @kube -Layout Kinds", place);
        fake.Shell.Ok("Export-ConsulPetSet consul $folder/base @kube -Layout Kustomize", place);
        Assert.Equal(
            ["base/kustomization.yaml", "base/service.yaml", "base/statefulset.yaml", "kinds/service.yaml", "kinds/statefulset.yaml", "one.yaml"],
            Files
        );
        Assert.Contains("  - statefulset.yaml", File.ReadAllText(Path.Combine(folder, "base", "kustomization.yaml")), StringComparison.Ordinal);
        Assert.Empty(fake.Server.Writes);

        foreach (string manifest in (string[])["one.yaml", "base", "kinds/*.yaml"])
        {
            Assert.Empty(fake.Shell.Ok("Compare-ConsulPetSet consul $manifest @kube", ("manifest", Path.Combine(folder, manifest))).Output);
        }
    }

    [Fact]
    public async Task Exports_of_several_sets_can_be_concatenated()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        string both = string.Concat(fake.Shell.Ok("'consul', 'consul' | Export-ConsulPetSet @kube").Output);
        Assert.Equal(2, fake.Shell.Ok("ConvertFrom-PetSetManifest -InputObject $both", ("both", both)).Output.Count);
    }

    [Fact]
    public async Task Existing_file_is_replaced_only_by_a_complete_one()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        string file = Path.Combine(folder, "one.yaml");
        File.WriteAllText(file, "old");
        Assert.Equal("ManifestExists", fake.Shell.Run("Export-ConsulPetSet consul $file @kube -NoClobber", ("file", file)).ErrorId);
        Assert.Equal("ManifestUnwritable", fake.Shell.Run("Export-ConsulPetSet consul $folder @kube", ("folder", folder)).ErrorId);
        Assert.Equal("ManifestUnwritable", fake.Shell.Run("Export-ConsulPetSet consul $folder/mistyped/one.yaml @kube", ("folder", folder)).ErrorId);
        Assert.Equal("old", File.ReadAllText(file));
        fake.Shell.Ok("Export-ConsulPetSet consul $file @kube", ("file", file));
        Assert.StartsWith("apiVersion: apps/v1", File.ReadAllText(file), StringComparison.Ordinal);
        Assert.Equal(["one.yaml"], Files);
    }

    [Fact]
    public async Task Export_with_unprotected_secrets_is_refused()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        fake.Set.Cluster.Change("default", "statefulsets", "consul", static set =>
            set["spec"]!["template"]!["spec"]!["containers"]![0]!["args"] = new JsonArray("agent", "-server", "-encrypt=k0v1==")
        );
        ShellResult refused = fake.Shell.Run("Export-ConsulPetSet consul @kube");
        Assert.Equal("ManifestContainsSecret", refused.ErrorId);
        Assert.DoesNotContain("k0v1", refused.Errors.Single().ToString(), StringComparison.Ordinal);
        Assert.Contains("k0v1", fake.Shell.Ok("Export-ConsulPetSet consul @kube -IncludeSecret").Output.Single().ToString(), StringComparison.Ordinal);
    }

    public static TheoryData<string, string> Refused =>
        new()
        {
            { "Compare-ConsulPetSet none @kube", "PetSetNotFound" },
            { "Compare-ConsulPetSet consul @kube", "PetSetNotManaged" },
            { "Compare-ConsulPetSet consul @{ apiVersion = 'v1'; kind = 'Service'; metadata = @{ name = 'consul' } } @kube", "PetSetNotInManifest" },
            { "Compare-ConsulPetSet consul ($set + @{ metadata = @{ name = 'consul'; namespace = 'elsewhere' } }) @kube", "ManifestNamespaceMismatch" },
            { "Compare-ConsulPetSet consul \"a: [`n\" @kube", "ManifestInvalid" },
            { "Export-ConsulPetSet none @kube", "PetSetNotFound" },
            { "Import-ConsulPetSet none @kube", "PetSetNotFound" },
        };

    [Theory]
    [MemberData(nameof(Refused))]
    public async Task Impossible_export_or_comparison_is_refused(string command, string errorId)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        ShellResult result = fake.Shell.Run(
            $"$set = @{{ apiVersion = 'apps/v1'; kind = 'StatefulSet'; spec = @{{ template = @{{ metadata = @{{ labels = @{{ a = 'b' }} }}; spec = @{{ "
                + $"containers = @() }} }} }} }}\n{command}"
        );
        Assert.Equal(errorId, Assert.Single(result.Errors).FullyQualifiedErrorId.Split(',')[0]);
        Assert.Empty(fake.Server.Writes);
    }

    [Fact]
    public async Task Difference_is_shown_with_both_values()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        string manifest = fake.Shell.Ok("Export-ConsulPetSet consul @kube").Output.Single().ToString();
        Assert.Empty(fake.Shell.Ok("Compare-ConsulPetSet consul $manifest @kube", ("manifest", manifest)).Output);
        string table = fake.Shell.Show(
            "Compare-ConsulPetSet consul $manifest @kube",
            ("manifest", manifest.Replace("replicas: 3", "replicas: 5", StringComparison.Ordinal))
        );
        Assert.Contains("Object: StatefulSet default/consul", table, StringComparison.Ordinal);
        Assert.Matches(@"spec\.replicas +3 +5", table);
    }

    [Fact]
    public async Task Import_is_refused_if_it_would_restart_Pods()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        fake.Server.On("PATCH", "/apis/apps/v1/namespaces/default/statefulsets/consul", async call =>
        {
            JsonObject tried = fake.Set.Cluster.Find("default", "statefulsets", "consul")!;
            tried["spec"]!["template"]!["metadata"]!["labels"]!["injected"] = "true";
            await call.AnswerAsync(tried);
        });
        Assert.Equal("ImportWouldRestart", fake.Shell.Run("Import-ConsulPetSet consul @kube").ErrorId);
        Assert.All(fake.Server.Writes, static write => Assert.Contains("dryRun=All", write.Query, StringComparison.Ordinal));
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
