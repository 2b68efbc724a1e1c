using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Creation;

/// <summary>Kubernetes accepts a StatefulSet even if it rejects each of its Pods.</summary>
public sealed class RejectedPodsTests : FakeShellTest
{
    private const string Pods = "/api/v1/namespaces/default/pods";
    private const string Limits = "-Resources @{ limits = @{ memory = '300Mi' } }";

    [Theory]
    [InlineData("failed quota: q: must specify limits.cpu for: consul", "-Resources @{")]
    [InlineData(
        "exceeded quota: q, requested: requests.cpu=100m, used: requests.cpu=1, limited: requests.cpu=1",
        "-Resources"
    )]
    [InlineData("minimum memory usage per Container is 256Mi, but request is 128Mi", "-Resources")]
    [InlineData("violates PodSecurity \"restricted:latest\": privileged", "Change the policy")]
    public void Plan_and_result_name_the_rejection_without_stopping_a_script(string reason, string advice)
    {
        Server.On("POST", Pods, call =>
            call.StatusAsync(403, "Forbidden", $"pods \"other-dry-run\" is forbidden: {reason}")
        );
        Assert.Contains(
            "Kubernetes would reject the Pods",
            Shell.Show("New-ConsulPetSet other @kube -WhatIf"),
            StringComparison.Ordinal
        );
        Assert.Empty(Server.Writes);

        string notes =
            $"{Shell.Ok("$null = New-ConsulPetSet other @kube -WarningAction Stop -InformationVariable notes; \"$notes\"")[0]}";
        Assert.Contains(reason, notes, StringComparison.Ordinal);
        Assert.Contains(advice, notes, StringComparison.Ordinal);
        Assert.NotNull(Set.Cluster.Find("default", "statefulsets", "other"));
    }

    [Theory]
    [InlineData(
        403,
        "pods is forbidden: User \"ops\" cannot create resource \"pods\" in API group \"\" in the namespace \"default\""
    )]
    [InlineData(
        403,
        "pods \"other-dry-run\" is forbidden: error looking up service account default/default: "
            + "serviceaccount \"default\" not found"
    )]
    [InlineData(400, "admission webhook \"sidecar.example\" does not support dry run")]
    [InlineData(404, "namespaces \"default\" not found")]
    public void Dry_run_without_an_answer_is_no_rejection(int status, string message)
    {
        Server.On("POST", Pods, call => call.StatusAsync(status, "Forbidden", message));
        Assert.Empty(Shell.Ok("New-ConsulPetSet other @kube").Warnings);
        Assert.DoesNotContain("reject", Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "exceeded quota: q, requested: requests.cpu=300m, used: requests.cpu=0, limited: requests.cpu=200m",
        true
    )]
    [InlineData("maximum cpu usage per Pod is 200m, but limit is 300m", false)]
    public void Only_a_quota_counts_for_all_servers_together(string reason, bool isReported)
    {
        Server.On("POST", Pods, call =>
            call.Json()["spec"]!["containers"]!.AsArray().Count == 3
                ? call.StatusAsync(403, "Forbidden", reason)
                : call.AnswerAsync(call.Json(), 201)
        );
        Assert.Equal(
            isReported,
            Shell.Show("New-ConsulPetSet other @kube -WhatIf").Contains("all 3 servers", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Second_run_corrects_the_Pods_of_an_old_set_without_Pods_but_not_its_image()
    {
        Shell.Ok("New-ConsulPetSet other @kube");
        Set.Cluster.Change("default", "statefulsets", "other", static set =>
            set["metadata"]!["creationTimestamp"] = "2020-01-01T00:00:00Z"
        );
        Assert.Equal(
            "PetSetExists",
            Shell.Run($"New-ConsulPetSet other {Limits} -Image hashicorp/consul:1.22.7 @kube").ErrorId
        );

        int earlier = Server.Writes.Count;
        Shell.Ok($"New-ConsulPetSet other {Limits} @kube");
        JsonNode container = Set.Cluster.Find("default", "statefulsets", "other")!["spec"]!["template"]!["spec"]![
            "containers"
        ]![0]!;
        Assert.Equal("300Mi", (string?)container["resources"]!["limits"]?["memory"]);
        Assert.Contains("resourceVersion", Assert.Single(Server.Writes.Skip(earlier)).Body, StringComparison.Ordinal);
    }

    [Fact]
    public void Second_run_corrects_the_security_context_of_a_manifest()
    {
        const string Manifest = """
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: { name: other }
            spec:
              serviceName: other
              replicas: 1
              selector: { matchLabels: { app: other } }
              template:
                metadata: { labels: { app: other } }
                spec:
                  containers:
                  - { name: consul, image: "hashicorp/consul:2.1.0", args: [agent, -server, -bootstrap-expect=1], securityContext: { privileged: true } }
            """;
        Shell.Ok("New-ConsulPetSet -Manifest $text @kube", ("text", Manifest));
        Set.Cluster.Change("default", "statefulsets", "other", static set =>
            set["metadata"]!["creationTimestamp"] = "2020-01-01T00:00:00Z"
        );
        Shell.Ok(
            "New-ConsulPetSet -Manifest $text @kube",
            ("text", Manifest.Replace("privileged", "runAsNonRoot", StringComparison.Ordinal))
        );
        JsonNode container = Set.Cluster.Find("default", "statefulsets", "other")!["spec"]!["template"]!["spec"]![
            "containers"
        ]![0]!;
        Assert.Equal("""{"runAsNonRoot":true}""", container["securityContext"]!.ToJsonString());
    }

    [Fact]
    public void Second_run_does_not_change_the_resources_of_running_servers() =>
        Assert.Equal("PetSetExists", Shell.Run($"New-ConsulPetSet consul {Limits} @kube").ErrorId);
}
