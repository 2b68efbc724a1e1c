using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Creation;

/// <summary>What stays when a set is removed.</summary>
public sealed class RemovalLeftoverTests() : FakeShellTest("consul-server")
{
    private const string TokenSecret = "consul-bootstrap-acl-token";
    private const string ReleaseLabels = """ "app": "consul", "chart": "consul-helm", "release": "consul" """;

    private string Screen => Regex.Replace(Shell.Host.Screen, @"\s+", " ");

    [Theory]
    [InlineData("-PurgeVolumes -WhatIf", $"Secret '{TokenSecret}' stays.* do not know its token")]
    [InlineData("-PurgeVolumes -Confirm:$false", $"Removed .*Secret '{TokenSecret}' stays")]
    [InlineData("-WhatIf", $"Keep .*{TokenSecret}.* as long as the volumes")]
    [InlineData("-WhatIf", "Helm release 'consul'.*again.*docs/runbooks/uninstall.md")]
    [InlineData("-WhatIf", "ServiceDefaults shop/web.*finalizer")]
    public void Removal_of_a_release_says_what_stays_without_a_warning(string arguments, string expected)
    {
        InstallRelease();
        Assert.Empty(Shell.Ok($"Remove-ConsulPetSet consul-server @kube {arguments}").Warnings);
        Assert.Matches(expected, Screen);
    }

    [Fact]
    public void Removal_names_no_missing_Secret_and_no_resource_of_another_injector()
    {
        InstallRelease();
        Set.Cluster.Remove("default", "secrets", TokenSecret);
        Set.Cluster.Remove("default", "services", "injector");
        Shell.Ok("Remove-ConsulPetSet consul-server @kube -PurgeVolumes -WhatIf");
        Assert.DoesNotMatch("Secret|finalizer", Shell.Host.Screen);
    }

    [Fact]
    public void Removal_names_the_objects_of_other_tools()
    {
        Set.AddServices();
        Set.AddBudget();
        Shell.Ok("Remove-ConsulPetSet consul-server @kube -PurgeVolumes -WhatIf");
        Assert.Matches("stay.*Service consul, Service consul-client, PodDisruptionBudget consul", Screen);
    }

    [Theory]
    [InlineData("Find-StalePet consul-server -Kind All")]
    [InlineData("Test-ConsulPetSet consul-server")]
    public void Error_for_a_removed_set_names_what_it_has_left(string command)
    {
        InstallRelease();
        Put("persistentvolumeclaims", """{"name":"data-default-consul-server-0","namespace":"default"}""");
        Put("persistentvolumeclaims", """{"name":"data-other-consul-server-0","namespace":"default"}""");
        Set.Cluster.Remove("default", "persistentvolumeclaims", "data-consul-server-1");
        Set.Cluster.Remove("default", "persistentvolumeclaims", "data-consul-server-2");
        Set.Cluster.Remove("default", "statefulsets", "consul-server");
        Array.ForEach(["0", "1", "2"], ordinal => Set.Cluster.Remove("default", "pods", $"consul-server-{ordinal}"));

        ShellResult result = Shell.Run($"{command} @kube");

        Assert.Equal("PetSetNotFound", result.ErrorId);
        Assert.Matches(
            $"PersistentVolumeClaim.*data-default-consul-server-0.*Secret.*{TokenSecret}",
            $"{result.Errors[0]}"
        );
        Assert.DoesNotMatch("data-other", $"{result.Errors[0]}");
        Assert.Matches("uninstall.md.*kubectl get", result.Errors[0].ErrorDetails.RecommendedAction);
    }

    [Fact]
    public void Volumes_that_Pods_use_are_no_leftovers()
    {
        Set.Cluster.Remove("default", "statefulsets", "consul-server");

        ShellResult result = Shell.Run("Get-ConsulPetSet consul-server @kube");

        Assert.DoesNotMatch("uninstall.md", result.Errors[0].ErrorDetails.RecommendedAction);
    }

    private void InstallRelease()
    {
        Set.Change(static set =>
        {
            set["metadata"]!["labels"]!["app.kubernetes.io/managed-by"] = "Helm";
            set["metadata"]!["annotations"] = new JsonObject { ["meta.helm.sh/release-name"] = "consul" };
            set["spec"]!["template"]!["metadata"]!["labels"] = JsonNode.Parse(
                $$"""{ {{ReleaseLabels}}, "component": "server" }"""
            );
        });
        Set.PutSecret(TokenSecret, "token", "8f3a4c5e-0000-4000-8000-000000000001");
        Put(
            "services",
            $$"""
            { "name": "injector", "namespace": "default",
              "labels": { {{ReleaseLabels}}, "component": "connect-injector" } }
            """
        );
        Put(
            "servicedefaults",
            """{"name":"web","namespace":"shop","finalizers":["finalizers.consul.hashicorp.com"]}"""
        );
        Server.On(
            "GET",
            "/apis/consul.hashicorp.com/v1alpha1",
            200,
            """{"resources":[{"name":"servicedefaults","kind":"ServiceDefaults","namespaced":true}]}"""
        );
    }

    private void Put(string plural, string metadata) =>
        Set.Cluster.Put(plural, new JsonObject { ["metadata"] = JsonNode.Parse(metadata) });
}
