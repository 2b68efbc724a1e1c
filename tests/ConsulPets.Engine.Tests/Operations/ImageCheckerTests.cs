using System.Text.Json.Nodes;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Tests.Kubernetes;

namespace ConsulPets.Engine.Tests.Operations;

public class ImageCheckerTests
{
    private const string NotFound =
        """{"containerStatuses":[{"name":"task","state":{"waiting":{"reason":"ImagePullBackOff","message":"Back-off pulling image: not found"}}}]}""";

    [Theory]
    [InlineData("hashicorp/consul:1.21.4", "{}", null)]
    [InlineData(
        "acme/discovery:7",
        """{"exitCode":0,"message":"Cannot create /tmp/consul-test.\nConsul v1.22.0\nProtocol 2\n"}""",
        null
    )]
    [InlineData("acme/discovery:7", """{"exitCode":0,"message":"Consul v1.8.7\n"}""", ErrorId.ConsulDowngrade)]
    [InlineData(
        "acme/distroless:7",
        """{"exitCode":128,"message":"exec: \"sh\": executable file not found in $PATH"}""",
        null
    )]
    [InlineData("nginx", """{"exitCode":127,"message":"sh: 1: consul: not found"}""", ErrorId.ImageNotUsable)]
    [InlineData(
        "hashicorp/consul:1.22.0",
        """{"exitCode":0,"message":"Consul v1.22.0\nConfig validation failed: failed to parse /consul/config/a.json\n"}""",
        ErrorId.ServerConfigInvalid
    )]
    [InlineData("hashicorp/consl:1.22.0", NotFound, ErrorId.ImageNotUsable)]
    [InlineData(
        "acme/discovery:7",
        """{"phase":"Failed","reason":"Evicted","message":"The node was low on resource: memory."}""",
        ErrorId.ImageNotChecked
    )]
    [InlineData("hashicorp/consul:1.22.0", """{"phase":"Failed","reason":"Evicted"}""", null)]
    [InlineData("acme/discovery:7", "forbidden", ErrorId.ImageNotChecked)]
    [InlineData("hashicorp/consul:1.22.0", "forbidden", null)]
    public async Task Image_is_tried_in_a_Pod_that_is_deleted(string image, string end, ErrorId? error)
    {
        await using FakeClusterFixture lab = await FakeClusterFixture.StartAsync();
        lab.Set.RecreatesPods = false;

        // An interrupted command has left a Pod.
        lab.Set.Cluster.Put(
            "pods",
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = "consul-image-check", ["namespace"] = "default" },
            }
        );
        lab.Server.On("POST", "/api/v1/namespaces/default/pods", call =>
        {
            if (call.Request.IsDryRun)
            {
                return call.AnswerAsync(call.Json(), 201);
            }

            if (end == "forbidden" || lab.Set.Cluster.Find("default", "pods", "consul-image-check") is not null)
            {
                return end == "forbidden"
                    ? call.StatusAsync(403, "Forbidden", "exceeded quota")
                    : call.StatusAsync(409, "AlreadyExists", "it exists");
            }

            JsonObject pod = call.Json();
            JsonNode status = JsonNode.Parse(
                (string?)pod["spec"]!["containers"]![0]!["command"]![0] == "consul" ? """{"exitCode":0}""" : end
            )!;
            pod["status"] = status["exitCode"] is null
                ? status
                : new JsonObject
                {
                    ["containerStatuses"] = new JsonArray(
                        new JsonObject
                        {
                            ["name"] = "task",
                            ["state"] = new JsonObject { ["terminated"] = status },
                        }
                    ),
                };
            return call.AnswerAsync(lab.Set.Cluster.Put("pods", pod).DeepClone(), 201);
        });
        ObservedWorkload workload = await lab.WorkloadAsync();
        PreparedRollout rollout = await new RolloutPreparer(lab.Cluster, force: false).PrepareUpdateAsync(
            workload,
            GivenOperation.Request(OperationKind.Update),
            new() { Image = image },
            Token
        );
        lab.Warnings.Clear();
        Task check() => rollout.Checks.RunUnderLeaseAsync(rollout.Findings, Token);
        if (error is { } expected)
        {
            await FailsAsync(expected, check);
        }
        else
        {
            await check();
        }

        Assert.Equal(error is null && image == "hashicorp/consul:1.22.0" ? 1 : 0, lab.Warnings.Count);
        Assert.Equal(
            image == "hashicorp/consul:1.21.4",
            lab.Set.Cluster.Find("default", "pods", "consul-image-check") is not null
        );
    }
}
