using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;

namespace ConsulPets.Engine.Tests.Diagnostics;

/// <summary>The check 'ColdStart' during a rollout, in which the old Consul refuses the new ConfigMap.</summary>
public class EarlierRevisionStartTests : FakeClusterTest
{
    private const string OldImage = "hashicorp/consul:1.21.4";
    private const string NewImage = "hashicorp/consul:1.22.0";
    private const string NewSettings = "new-settings";
    private const string Refusal = "Consul 1.21.4 refuses the present settings: .*invalid config key feature_gates";

    private readonly List<string> triedImages = [];

    [Theory]
    [InlineData("""{"type":"RollingUpdate","rollingUpdate":{"partition":2}}""")]
    [InlineData("""{"type":"OnDelete"}""")]
    public async Task Running_image_that_refuses_the_mounted_settings_fails_the_gate(string strategy)
    {
        StartRollout(strategy, oldConfigMap: NewSettings);
        UpdatePod("consul-2");

        ConsulPetSetCheck check = await CheckAsync();

        Assert.Matches($"^consul-0, consul-1 cannot start again, because {Refusal}", check.Detail);
        Assert.False(PetSetChecks.IsSuccess([check]));
        Assert.Equal([OldImage, NewImage], triedImages.Order());
    }

    [Fact]
    public async Task Image_that_the_next_Pod_gets_below_the_partition_is_tried()
    {
        StartRollout("""{"type":"RollingUpdate","rollingUpdate":{"partition":1}}""", oldConfigMap: NewSettings);
        Array.ForEach(["consul-0", "consul-1", "consul-2"], UpdatePod);

        Assert.Matches($"^consul-0 cannot start again, because {Refusal}", (await CheckAsync()).Detail);
    }

    [Fact]
    public async Task Old_image_is_tried_with_the_ConfigMap_of_its_own_revision()
    {
        StartRollout("""{"type":"OnDelete"}""", oldConfigMap: "old-settings");

        ConsulPetSetCheck check = await CheckAsync();

        Assert.True(check.Result == CheckResult.Passed, check.Detail);
        Assert.Contains(OldImage, triedImages);
    }

    [Fact]
    public async Task Old_image_is_not_tried_if_no_server_can_get_it()
    {
        StartRollout("""{"type":"OnDelete"}""", oldConfigMap: NewSettings);
        Array.ForEach(["consul-0", "consul-1", "consul-2"], UpdatePod);

        await CheckAsync();

        Assert.Equal([NewImage], triedImages);
    }

    private void StartRollout(string strategy, string oldConfigMap)
    {
        JsonNode oldTemplate = Lab.Set.Workload["spec"]!["template"]!.DeepClone();
        Mount(oldTemplate, oldConfigMap);
        JsonObject revision = JsonNode
            .Parse(
                $$$"""
                {"metadata":{"name":"consul-r1","namespace":"default",
                  "labels":{{{oldTemplate["metadata"]!["labels"]!.ToJsonString()}}},
                  "ownerReferences":[{"kind":"StatefulSet","uid":"{{{Lab.Set.Uid}}}","controller":true}]},
                 "revision":1,"data":{"spec":{"template":{{{oldTemplate.ToJsonString()}}} }} }
                """
            )!
            .AsObject();
        Lab.Set.Cluster.Put("controllerrevisions", revision);
        Lab.Set.Change(set =>
        {
            JsonNode template = set["spec"]!["template"]!;
            Mount(template, NewSettings);
            template["spec"]!["containers"]![0]!["image"] = NewImage;
            template["spec"]!["containers"]![0]!["args"]!.AsArray().Add("-retry-join=10.0.0.1");
            set["spec"]!["updateStrategy"] = JsonNode.Parse(strategy);
            set["status"]!["updateRevision"] = "consul-r2";
        });
        Lab.Set.RecreatesPods = false;
        Lab.Server.On("POST", "/api/v1/namespaces/default/pods", RunPodAsync);
    }

    private static void Mount(JsonNode template, string configMap) =>
        template["spec"]!["volumes"] = JsonNode.Parse(
            $$$"""[{"name":"config","configMap":{"name":"{{{configMap}}}","optional":true}}]"""
        );

    private void UpdatePod(string name) => Lab.Set.Cluster.Change("default", "pods", name, static pod =>
        {
            pod["metadata"]!["labels"]!["controller-revision-hash"] = "consul-r2";
            pod["spec"]!["containers"]![0]!["image"] = NewImage;
        });

    private Task RunPodAsync(FakeCall call)
    {
        JsonObject pod = call.Json();
        if (call.Request.IsDryRun)
        {
            return call.AnswerAsync(pod, 201);
        }

        string image = (string)pod["spec"]!["containers"]![0]!["image"]!;
        lock (triedImages)
        {
            triedImages.Add(image);
        }

        string output = $"Consul v{image.Split(':')[1]}\n";
        if (image == OldImage && pod.ToJsonString().Contains(NewSettings, StringComparison.Ordinal))
        {
            output += "Config validation failed: failed to parse server.json: invalid config key feature_gates";
        }

        var termination = new JsonObject { ["exitCode"] = 0, ["message"] = output };
        pod["status"] = JsonNode.Parse(
            $$$"""{"containerStatuses":[{"name":"task","state":{"terminated":{{{termination.ToJsonString()}}} }}]}"""
        );
        return call.AnswerAsync(Lab.Set.Cluster.Put("pods", pod).DeepClone(), 201);
    }

    private async Task<ConsulPetSetCheck> CheckAsync()
    {
        var checker = new PetSetChecker(Lab.Cluster) { ColdStart = true };
        IReadOnlyList<ConsulPetSetCheck> checks = await checker.RunAsync(await Lab.WorkloadAsync(), Token);
        return checks.Single(static check => check.Name == "ColdStart");
    }
}
