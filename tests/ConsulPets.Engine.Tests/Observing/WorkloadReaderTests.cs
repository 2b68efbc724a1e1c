using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Tests.Observing;

public class WorkloadReaderTests
{
    private static JsonElement Json(JsonNode node) => JsonSerializer.SerializeToElement(node);

    [Theory]
    [InlineData("8500", "http", 8500)]
    [InlineData("8501", "https", 8501)]
    [InlineData("8500,8501", "http", 8500)]
    [InlineData("8080,8300", "http", 8500)]
    [InlineData("", "http", 8500)]
    public void API_port_is_found_by_its_number(string ports, string scheme, int number)
    {
        var container = new JsonObject
        {
            ["ports"] = new JsonArray([
                .. ports
                    .Split(',', StringSplitOptions.RemoveEmptyEntries)
                    .Select(static port =>
                        (JsonNode)
                            new JsonObject
                            {
                                ["containerPort"] = int.Parse(port, System.Globalization.CultureInfo.InvariantCulture),
                            }
                    ),
            ]),
        };
        Assert.Equal(new ConsulPort(scheme, number), ApiPorts.FromContainer(Json(container)).Port);
    }

    [Theory]
    [InlineData("agent,-server", "/consul/data", "data")]
    [InlineData("agent,-server,-data-dir=/backups/consul", "/backups/consul", "backups")]
    [InlineData("consul,agent,-server,-config-dir=/etc/consul", "/backups", "backups")]
    [InlineData("agent,-server,-data-dir=/elsewhere", "/backups", "backups")]
    public void Data_folder_and_its_claim_are_found(string arguments, string folder, string claim)
    {
        JsonNode pod = JsonNode.Parse(
            """
            {"metadata":{"name":"c-0"},"spec":{
              "containers":[{"name":"c","image":"consul","volumeMounts":[{"name":"b","mountPath":"/backups"},{"name":"d","mountPath":"/consul"}]}],
              "volumes":[{"name":"b","persistentVolumeClaim":{"claimName":"backups"}},{"name":"d","persistentVolumeClaim":{"claimName":"data"}}]}}
            """
        )!;
        pod["spec"]!["containers"]![0]!["args"] = new JsonArray([
            .. arguments.Split(',').Select(static argument => (JsonNode)argument),
        ]);
        ObservedPod read = WorkloadReader.ParsePod(Json(pod));
        Assert.Equal((folder, claim), (read.DataFolder, read.DataClaim));
    }

    [Theory]
    [InlineData("bitnami/consul:1.13.2", "/bitnami/consul", "d")]
    [InlineData("hashicorp/consul:1.13.2", "/consul/data", "b")]
    public void Bitnamis_image_has_its_own_data_folder(string image, string folder, string claim)
    {
        JsonNode pod = JsonNode.Parse(
            """
            {"metadata":{"name":"c-0"},"spec":{
              "containers":[{"name":"c","args":["agent"],"volumeMounts":[{"name":"b","mountPath":"/consul/data"},{"name":"d","mountPath":"/bitnami"}]}],
              "volumes":[{"name":"b","persistentVolumeClaim":{"claimName":"b"}},{"name":"d","persistentVolumeClaim":{"claimName":"d"}}]}}
            """
        )!;
        pod["spec"]!["containers"]![0]!["image"] = image;
        ObservedPod read = WorkloadReader.ParsePod(Json(pod));
        Assert.Equal((folder, claim), (read.DataFolder, read.DataClaim));
    }

    [Theory]
    [InlineData("state")]
    [InlineData("lastState")]
    public void Last_exit_contains_the_code_and_the_time(string state)
    {
        JsonNode pod = JsonNode.Parse(
            """
            {"metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"consul"}]},"status":{"containerStatuses":[{"name":"c","STATE":
              {"terminated":{"exitCode":1,"startedAt":"2026-11-22T20:00:00Z","finishedAt":"2026-11-22T20:01:02Z"}}}]}}
            """.Replace("STATE", state, StringComparison.Ordinal)
        )!;
        Assert.Equal(new ContainerExit(1, TimeSpan.FromSeconds(62)), WorkloadReader.ParsePod(Json(pod)).LastExit);
    }

    /// <summary>Such a server no longer has the problem that ended its previous run.</summary>
    [Theory]
    [InlineData(30, true)]
    [InlineData(90, false)]
    public void Last_exit_counts_until_the_present_run_is_longer(int minutes, bool counts)
    {
        JsonNode pod = JsonNode.Parse(
            """
            {"metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"consul"}]},"status":{"containerStatuses":[{"name":"c","state":{"running":{}},
              "lastState":{"terminated":{"exitCode":1,"startedAt":"2026-11-22T20:00:00Z","finishedAt":"2026-11-22T21:02:00Z"}}}]}}
            """
        )!;
        pod["status"]!["containerStatuses"]![0]!["state"]!["running"]!["startedAt"] = DateTimeOffset.UtcNow.AddMinutes(
            -minutes
        );
        Assert.Equal(counts, WorkloadReader.ParsePod(Json(pod)).LastExit is not null);
    }

    [Fact]
    public void Selector_contains_labels_and_expressions()
    {
        JsonNode workload = JsonNode.Parse(
            """
            {"metadata":{"name":"c","namespace":"n","uid":"u","generation":3},
             "spec":{"selector":{"matchLabels":{"a":"b"},"matchExpressions":[{"key":"k","operator":"In","values":["x","y"]},{"key":"l","operator":"NotIn","values":["z"]},{"key":"m","operator":"Exists"},{"key":"o","operator":"DoesNotExist"}]},
                     "ordinals":{"start":2},"updateStrategy":{"rollingUpdate":{"partition":4}},
                     "template":{"spec":{"hostNetwork":true,"containers":[{"image":"consul","args":["agent","-server"]}]}}},
             "status":{"observedGeneration":2,"updateRevision":"r"}}
            """
        )!;
        ObservedWorkload read = WorkloadReader.ParseWorkload(Json(workload), PetSetKind.StatefulSet);
        Assert.Equal("a=b,k in (x,y),l notin (z),m,!o", read.Selector);
        Assert.Equal(
            (1, 2, 4, true, false, "r"),
            (
                read.Replicas,
                read.FirstOrdinal,
                read.Partition,
                read.HostNetwork,
                read.ControllerIsCurrent,
                read.UpdateRevision
            )
        );
    }

    [Theory]
    [InlineData(
        """{"phase":"Running","containerStatuses":[{"name":"c","state":{"running":{}}}]}""",
        "Running",
        null,
        true
    )]
    [InlineData(
        """{"phase":"Pending","containerStatuses":[{"name":"c","state":{"waiting":{"reason":"ImagePullBackOff","message":"no such image"}}}]}""",
        "ImagePullBackOff",
        "no such image",
        false
    )]
    [InlineData(
        """{"phase":"Running","containerStatuses":[{"name":"c","state":{"waiting":{"reason":"CrashLoopBackOff","message":"back-off 10s"}},"lastState":{"terminated":{"exitCode":1}}}]}""",
        "CrashLoopBackOff",
        "the container exited with code 1",
        false
    )]
    [InlineData(
        """{"phase":"Pending","containerStatuses":[{"name":"c","state":{"waiting":{"reason":"ContainerCreating"}}}]}""",
        "ContainerCreating",
        null,
        false
    )]
    [InlineData(
        """{"phase":"Pending","conditions":[{"type":"PodScheduled","status":"False","reason":"Unschedulable","message":"0/3 nodes"}]}""",
        "Unschedulable",
        "0/3 nodes",
        false
    )]
    [InlineData("{}", "Unknown", null, false)]
    public void Phase_is_the_reason_why_a_container_waits(string status, string phase, string? detail, bool isRunning)
    {
        JsonNode pod = JsonNode.Parse(
            $$"""{"metadata":{"name":"p","uid":"u"},"spec":{"containers":[{"name":"c","image":"consul","args":["agent","-server"]}]},"status":{{status}}}"""
        )!;
        ObservedPod read = WorkloadReader.ParsePod(Json(pod));
        Assert.Equal((phase, detail, isRunning), (read.Phase, read.PhaseDetail, read.Running));
        pod["metadata"]!["deletionTimestamp"] = "2026-11-22T20:00:00Z";
        Assert.Equal("Terminating", WorkloadReader.ParsePod(Json(pod)).Phase);
    }
}
