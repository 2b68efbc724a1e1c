using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Tests.Operations;

public class OperationAnnotationTests
{
    private static readonly OperationState State = new()
    {
        Kind = OperationKind.Update,
        Run = "run",
        WrittenShape = new WorkloadShape(3, 2, true, "abc"),
        TemplateHash = "abc",
        FromReplicas = 3,
        TargetReplicas = 5,
        Volumes = VolumePolicy.Delete,
        OriginalSettings = new(OnDelete: true),
        LeavesOnTerminate = true,
        InitialPods = ["one", "two"],
        InitialClaims = ["data"],
        InitialServers = ["id"],
        Purpose = RunPurpose.Protection,
        ServerRollouts =
        [
            new("consul-2", "one", UpdateMethod.Resources, ServerRolloutPhase.Applying)
            {
                PreviousRevision = "old",
                WasHealthy = true,
            },
        ],
        HarmedServers = [new("one", "abc")],
        OnDeleteServer = "consul-1",
        StoppedAfter = "consul-2",
        StoppedBy = "other",
    };

    [Fact]
    public void State_can_be_written_and_read()
    {
        string text = OperationAnnotation.Write(State);
        OperationState read = OperationAnnotation.Read(
            new Dictionary<string, string> { [OperationAnnotation.Name] = text },
            PetSetKind.DaemonSet,
            "infra/consul"
        )!;
        Assert.Equal(text, OperationAnnotation.Write(read));
        Assert.Equal(State.ServerRollouts, read.ServerRollouts);
        Assert.Equal(State.HarmedServers, read.HarmedServers);
        Assert.Equal(State.InitialPods, read.InitialPods);
        Assert.Equal(State.InitialServers, read.InitialServers);
        Assert.Equal(State.InitialClaims, read.InitialClaims);
        Assert.Equal(WithoutLists(State), WithoutLists(read));

        static OperationState WithoutLists(OperationState state) =>
            state with
            {
                InitialPods = [],
                InitialClaims = [],
                InitialServers = [],
                AcceptedClaims = [],
                ServerRollouts = [],
                HarmedServers = [],
            };
    }

    [Fact]
    public void State_is_stored_only_in_its_current_form()
    {
        JsonNode stored = JsonNode.Parse(OperationAnnotation.Write(State))!;

        Assert.Equal("run", $"{stored["run"]}");
        Assert.DoesNotContain(stored.AsObject(), static field =>
            field.Key.StartsWith("restore", StringComparison.Ordinal)
        );
    }

    // Versions 0.7 to 0.10 store both forms.
    [Theory]
    [InlineData("")]
    [InlineData(
        """
            "purpose":"Protection","borrowed":{"onDelete":true,"partition":99,"cleanupDeadServers":true,"upgradeMigration":true},
            """
    )]
    public void Purpose_and_borrowed_settings_of_version_0_6_are_read(string currentFields)
    {
        string fields = $$"""
            {{currentFields}} "kind":"Update","run":"protect-run","written":{"replicas":3},
            "restoreOnDelete":true,"restorePartition":99,"restoreCleanup":true,"restoreMigration":true
            """;

        OperationState read = OperationAnnotation.TryRead<OperationState>($"{{{fields},\"replaced\":{{{fields}}}}}")!;

        Assert.All([read, read.ReplacedOperation!], static copy =>
            Assert.Equal(
                ("run", RunPurpose.Protection, new OriginalSettings(true, 99, true, true)),
                (copy.Run, copy.Purpose, copy.OriginalSettings)
            )
        );
    }

    [Fact]
    public void Change_of_resources_keeps_its_stored_name()
    {
        InPlaceChange change = OperationAnnotation.TryRead<InPlaceChange>(
            """{"run":"r","by":"r","ways":["Reload","Resize"]}"""
        )!;

        Assert.Equal(UpdateMethod.Resources, change.Method);
        Assert.Contains("""["Reload","Resize"]""", OperationAnnotation.Write(change), StringComparison.Ordinal);
    }

    [Fact]
    public void No_annotation_means_no_operation() =>
        Assert.Null(
            OperationAnnotation.Read(
                new Dictionary<string, string> { ["other"] = "x" },
                PetSetKind.DaemonSet,
                "infra/consul"
            )
        );

    [Theory]
    [InlineData("nonsense")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"kind":"Dance","run":"x","written":{}}""")]
    public void Invalid_annotation_is_an_error(string text)
    {
        var exception = Assert.Throws<ConsulPetsException>(() =>
            OperationAnnotation.Read(
                new Dictionary<string, string> { [OperationAnnotation.Name] = text },
                PetSetKind.DaemonSet,
                "infra/consul"
            )
        );
        Assert.Equal((ErrorId.OperationStateInvalid, ErrorKind.InvalidData), (exception.ErrorId, exception.Kind));
        Assert.EndsWith(
            "kubectl annotate daemonset consul consulpets.io/operation-",
            exception.RecommendedAction,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("""{"a":1,"b":[1,2]}""", """{"b":[1,2],"a":1}""", true)]
    [InlineData("""{"a":{"x":"1","y":null}}""", """{"a":{"y":null,"x":"1"}}""", true)]
    [InlineData("""{"b":[1,2]}""", """{"b":[2,1]}""", false)]
    [InlineData("""{"a":1}""", """{"a":"1"}""", false)]
    [InlineData("""{"a":1}""", """{"a":1,"b":{}}""", false)]
    public void Hash_does_not_depend_on_the_order_of_fields(string json, string other, bool isSame) =>
        Assert.Equal(isSame, Hash(json) == Hash(other));

    private static string Hash(string json) => OperationAnnotation.ComputeHash(JsonDocument.Parse(json).RootElement);

    // The recordings in tests/released contain no Pods, and no paths of a computer.
    [Fact]
    public void Annotations_of_version_0_3_are_read()
    {
        Assert.Equal(
            new("consul:1.8.7", "1.8.7", "/a.snap", "pc"),
            OperationAnnotation.TryRead<UpgradeSnapshot>(
                """{"image":"consul:1.8.7","version":"1.8.7","path":"/a.snap","computer":"pc"}"""
            )
        );
        Assert.Equal(
            new("r", DateTimeOffset.UnixEpoch, "c", "consul:1.8.7", 2),
            OperationAnnotation.TryRead<InPlaceRestart>(
                """{"run":"r","time":"1970-01-01T00:00:00+00:00","container":"c","image":"consul:1.8.7","restarts":2}"""
            )
        );
    }
}
