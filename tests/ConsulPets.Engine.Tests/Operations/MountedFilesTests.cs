using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Tests.Operations;

public class MountedFilesTests
{
    private const string Info = """{"log_level":"info","leave_on_terminate":false}""";

    private static readonly ObservedWorkload Workload = WorkloadReader.ParseWorkload(
        JsonElement.Parse(
            $$$"""{"metadata":{"name":"chart"},"spec":{"template":{{{Pod("new", "/consul/config")}}}}}"""
        ),
        PetSetKind.StatefulSet
    );

    [Theory]
    [InlineData("""{"a":1}""", """{"a":1,"b":{"c":2}}""", """{"b":{"c":2}}""", null)]
    [InlineData("""{"b":{"c":1,"d":1}}""", """{"b":{"c":2,"d":1}}""", """{"b":{"c":2,"d":1}}""", null)]
    [InlineData("""{"bootstrap_expect":3}""", """{"bootstrap_expect":5}""", "", null)]
    [InlineData("""{}""", """{"recursors":["a"]}""", """{"recursors":["a"]}""", null)]
    [InlineData("""{"recursors":["a"]}""", """{"recursors":["b"]}""", "", "recursors")]
    [InlineData("""{"b":{"c":1,"list":["a"]}}""", """{"b":{"c":2,"list":["a"]}}""", "", "b")]
    [InlineData("""{"a":1}""", """{"a":null}""", "", "a")]
    [InlineData("""{"b":{"c":1}}""", """{}""", "", "b")]
    [InlineData("""{"service":{"name":"a"}}""", """{"service":{"name":"b"}}""", "", "service")]
    [InlineData("""{}""", """{"telemetry":{"circonus_api_token":"a"}}""", "", "telemetry")]
    public void Later_file_can_only_add_and_override(
        string mounted,
        string wanted,
        string overlay,
        string? impossible
    ) =>
        Assert.Equal(
            (overlay, impossible),
            SettingsOverlay.Compute(JsonNode.Parse(mounted)!.AsObject(), JsonNode.Parse(wanted)!.AsObject())
        );

    [Theory]
    [InlineData("/consul/config", "", true, "Reload")]
    [InlineData("/consul/config", "", false, "Restart")]
    [InlineData("/consul/tmp/extra-config", "", true, "Restart")]
    [InlineData("/consul/config", ",\"subPath\":\"server.json\"", true, "NewPod")]
    public void Edit_of_Helm_is_reloaded_only_if_its_history_shows_it_and_Consul_reads_the_folder(
        string folder,
        string mount,
        bool hasHistory,
        string way
    )
    {
        MountedFiles files = Files(Info.Replace("info", "debug", StringComparison.Ordinal), hasHistory, folder, mount);

        PodChange change = files.Compare(
            Pod("old", folder, mount),
            new(new ServerUpdate([])),
            isRolledOut: false,
            new Version(1, 22)
        );

        Assert.Equal(way, $"{change.Update.Method}");
    }

    [Theory]
    [InlineData("info", "debug", true, false)]
    [InlineData("info", "debug", false, true)]
    [InlineData("false", "true", true, true)]
    public void Report_after_a_reload_counts_only_if_the_setting_is_known_to_be_the_same(
        string text,
        string other,
        bool hasHistory,
        bool isUncertain
    ) =>
        Assert.Equal(
            isUncertain,
            Files(Info.Replace(text, other, StringComparison.Ordinal), hasHistory)
                .FindEditedMap(Pod("old", "/consul/config"), "leave_on_terminate")
                is not null
        );

    [Theory]
    [InlineData("""{"log_level":"info","log_level":"warn"}""", "Restart")]
    [InlineData(
        """{"log_level":"info","leave_on_terminate":false,"checks":[{"name":"a","ttl":"2s"},{"name":"a","ttl":"1s"}]}""",
        "Reload"
    )]
    public void Repeated_names_hide_no_change(string present, string way)
    {
        string released = present
            .Replace("2s", "3s", StringComparison.Ordinal)
            .Replace("warn", "info", StringComparison.Ordinal);

        Assert.Equal(way, Way(Files(present, [Revision("old", released, null)])));
    }

    [Fact]
    public void Server_that_started_after_a_later_upgrade_restarts()
    {
        HelmRevision[] history =
        [
            Revision("old", Info, DateTimeOffset.UnixEpoch),
            Revision("between", "{}", DateTimeOffset.UnixEpoch.AddDays(1)),
        ];

        Assert.Equal("Restart", Way(Files(Info.Replace("info", "debug", StringComparison.Ordinal), history)));
    }

    private static string Way(MountedFiles files) =>
        $"{files.Compare(Pod("old", "/consul/config"), new(new ServerUpdate([])), false, null).Update.Method}";

    private static HelmRevision Revision(string checksum, string settings, DateTimeOffset? created) =>
        new(
            created,
            $"# {checksum}\napiVersion: v1\nkind: ConfigMap\nmetadata: {{ name: config }}\n"
                + $"data: {{ server.json: '{settings}' }}",
            default
        );

    private static JsonElement Pod(string checksum, string folder, string mount = "") =>
        JsonElement.Parse(
            $$$"""
            {"metadata":{"creationTimestamp":"2026-01-01T00:00:00Z","annotations":{"consul.hashicorp.com/config-checksum":"{{{checksum}}}"}},
             "status":{"containerStatuses":[{"name":"consul","state":{"running":{"startedAt":"2026-01-01T00:00:00Z"} } }]},
             "spec":{"volumes":[{"name":"config","configMap":{"name":"config"}}],
                     "containers":[{"name":"consul","image":"consul:1","volumeMounts":[{"name":"config","mountPath":"{{{folder}}}"{{{mount}}}}]}]}}
            """
        );

    private static MountedFiles Files(
        string present,
        bool hasHistory,
        string folder = "/consul/config",
        string mount = ""
    ) => Files(present, hasHistory ? [Revision("old", Info, null)] : [], folder, mount);

    private static MountedFiles Files(
        string present,
        HelmRevision[] history,
        string folder = "/consul/config",
        string mount = ""
    )
    {
        JsonNode map = JsonNode.Parse(
            """{"metadata":{"managedFields":[{"manager":"helm","time":"2026-01-02T00:00:00Z","fieldsV1":{"f:data":{"f:server.json":{}}}}]},"data":{}}"""
        )!;
        map["data"]!["server.json"] = present;
        return new(
            Workload,
            Pod("new", folder, mount),
            new Dictionary<string, JsonElement> { ["config"] = JsonSerializer.SerializeToElement(map) },
            history
        );
    }
}
