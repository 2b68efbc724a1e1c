using System.Text.Json;
using System.Text.Json.Serialization;
using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using ConsulPets.Quorum;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>
/// Replays what the module has read about real sets that the scenarios broke.
/// src/ConsulPets.Model/Diagnostics/README.md explains how to record them.
/// </summary>
public sealed class RecordedCauseTests
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Diagnostics", "Recorded");
    private static readonly JsonSerializerOptions Options = new() { Converters = { new JsonStringEnumConverter() } };

    private static readonly Dictionary<string, (string Check, string Cause, string Detail, string Fix)> Expected = new()
    {
        ["certificate-not-loaded"] = (
            "Certificates",
            "CertificateExpired",
            "The Secret has a newer certificate",
            "^Update-ConsulServerCertificate consul$"
        ),
        ["changed-configmaps"] = (
            "Pods",
            "Crash",
            "log_levl.*changed the ConfigMap 'consul-server'.*Correct or revert",
            "^Get-ConsulDiagnostic consul$"
        ),
        ["changed-secrets"] = (
            "Pods",
            "Crash",
            "'tls.key' of the Secret 'consul-server-secrets' is not the private key",
            "^Get-ConsulDiagnostic consul$"
        ),
        ["follower-never-catches-up"] = (
            "CatchUp",
            "FallsBehind",
            @"trails the leader by \d+ entries. The leader has deleted",
            "^Get-ConsulDiagnostic consul$"
        ),
        ["gossip-key-not-encoded"] = (
            "Pods",
            "PodCannotStart",
            "'key' of the Secret 'gossip' is not a gossip key.*stringData",
            "^kubectl describe pod "
        ),
        ["helm-unknown-config-key"] = (
            "Pods",
            "Crash",
            "ui_konfig.*Helm changed the release.*do not restart",
            "^Undo-ConsulRelease consul$"
        ),
        ["image-gone"] = (
            "Image",
            "ImageMissing",
            "cannot get the image.*connection refused.*changed the Pod template",
            "^Undo-ConsulPetSet consul -ToRevision 1$"
        ),
        ["join-name-after-a-cold-start"] = (
            "Members",
            "JoinFails",
            "other.invalid' in 'retry_join' does not resolve",
            "^Repair-ConsulQuorum consul$"
        ),
        ["join-name-does-not-resolve"] = (
            "Members",
            "JoinFails",
            "other.invalid' in 'retry_join' does not resolve",
            "^Repair-ConsulQuorum consul$"
        ),
        ["joined-only-itself"] = (
            "Members",
            "JoinFails",
            "the Service 'consul' is not headless",
            "^Repair-ConsulQuorum consul$"
        ),
        ["liveness-corrected"] = ("Pods", "Crash", "older revision", "^Update-ConsulPetSet consul -UnhealthyFirst$"),
        ["liveness-needs-leader"] = (
            "Pods",
            "Crash",
            "The liveness probe needs a leader",
            "^(Get-ConsulPetLog|Undo-ConsulPetSet) "
        ),
        ["ordered-ready-deadlock"] = ("Pods", "OrderedStart", "podManagementPolicy: Parallel.*--cascade=orphan", "^$"),
        ["service-hides-unready-pods"] = (
            "Members",
            "JoinFails",
            "publishNotReadyAddresses",
            "^Repair-ConsulQuorum consul$"
        ),
        ["stopped-for-ten-days"] = ("Pods", "DataTooOld", "Do not delete the data", "^Restart-ConsulPet consul-"),
        ["damaged-files"] = ("Pods", "DataDamaged", "invalid database", @"^Reset-ConsulPet consul-\d -PetSet consul$"),
        ["duplicate-node-id"] = (
            "NodeIds",
            "DuplicateNodeId",
            @"^consul-\d and consul-\d have the same node ID",
            @"^Reset-ConsulPet consul-\d -PetSet consul$"
        ),
        ["merged-clusters"] = (
            "Members",
            "MergedClusters",
            "/staging' and '.*/consul'",
            "^Save-ConsulSnapshot staging -Stale$"
        ),
        ["node-stopped"] = ("Pods", "NodeNotReady", "out-of-service.*machine is off", "^kubectl describe node "),
        ["out-of-memory"] = (
            "Memory",
            "OutOfMemory",
            "killed at the memory limit of 100Mi",
            @"^Update-ConsulPetSet consul -Resources .*memory = '\d+Mi'.* -UnhealthyFirst$"
        ),
        ["raft-port-blocked"] = (
            "Leader",
            "RaftPortBlocked",
            "^Gossip works, but connections to port 8300",
            "^Get-ConsulDiagnostic consul$"
        ),
        ["volume-not-writable"] = (
            "Pods",
            "VolumeNotWritable",
            "node-id: permission denied",
            "^Get-ConsulPetLog consul -Pet consul-0 "
        ),
        ["volume-on-deleted-node"] = (
            "Pods",
            "VolumeOnOtherNode",
            "^The volume of consul-2 is bound to a node",
            "^Reset-ConsulPet consul-2 -PetSet consul$"
        ),
        ["volumes-full"] = (
            "Disk",
            "VolumeFull",
            "no space left on device.*Waiting does not help",
            "^kubectl exec .* du -ah /consul/data$"
        ),
    };

    public static TheoryData<string> Recordings =>
        [.. Directory.GetFiles(Folder).Select(static file => Path.GetFileNameWithoutExtension(file))];

    [Theory]
    [MemberData(nameof(Recordings))]
    public void First_finding_is_the_cause_and_only_it_suggests_a_cure(string recording)
    {
        (string check, string cause, string detail, string fix) = Expected[recording[..recording.LastIndexOf('-')]];
        CheckInput input = Diagnose(Read(recording));

        IReadOnlyList<ConsulPetSetCheck> checks = input.Run();

        Assert.Equal((check, cause), (checks[0].Name, checks[0].Cause));
        Assert.Matches(detail, checks[0].Detail);
        Assert.DoesNotMatch("revision is|already present on machine", checks[0].Detail);
        Assert.Matches(fix, checks[0].Fix ?? string.Empty);
        Assert.StartsWith(input.Observation.ToPetSet().Message, checks[0].Detail, StringComparison.Ordinal);
        Assert.NotEqual(PetSetStatus.Healthy, input.Observation.ToPetSet().Status);
        Assert.DoesNotContain(checks.Skip(1), static other =>
            other.Fix is not null
            && (other.Result == CheckResult.Failed || other.Fix.StartsWith("Wait-", StringComparison.Ordinal))
        );
    }

    [Theory]
    [MemberData(nameof(Recordings))]
    public void Finding_has_at_most_60_words_and_two_quotations(string recording) =>
        Assert.All(Diagnose(Read(recording)).Run(), static check => Finding.AssertShort(check.Detail));

    [Theory]
    [InlineData("node-stopped-1.8.7", OperationKind.Restart, true)]
    [InlineData("node-stopped-1.8.7", OperationKind.Reset, true)]
    [InlineData("volume-on-deleted-node-2.1.0", OperationKind.Restart, true)]
    [InlineData("volume-on-deleted-node-2.1.0", OperationKind.Reset, false)]
    [InlineData("volume-not-writable-2.1.0", OperationKind.Restart, false)]
    internal void Command_warns_if_it_cannot_bring_a_server_back(string recording, OperationKind kind, bool warns)
    {
        PetSetObservation set = Diagnose(Read(recording)).Observation;

        Assert.Equal(warns, ServerRestart.FindWarning(Given.Request(kind), set.Workload, set.Cause) is not null);
        Assert.Null(
            ServerRestart.FindWarning(Given.Request(kind) with { NamedServers = ["consul-9"] }, set.Workload, set.Cause)
        );
    }

    [Theory]
    [InlineData("join-name-does-not-resolve-1.22.7", "i/o timeout")]
    [InlineData("joined-only-itself-1.22.7", "read: connection refused")]
    public void Name_is_not_blamed_if_DNS_does_not_respond(string recording, string error)
    {
        string text = File.ReadAllText(Path.Combine(Folder, $"{recording}.json"))
            .Replace("no such host", error, StringComparison.Ordinal);

        Cause cause = Diagnose(JsonSerializer.Deserialize<Recording>(text, Options)!).Observation.Cause!;

        Assert.Matches($@"name server [\d.]+ .*{error}", cause.Detail);
        Assert.Matches("^Repair that name server.*each new Pod", cause.Remedy);
    }

    [Fact]
    public void Repair_says_that_the_cause_of_a_failed_join_remains()
    {
        Recording recording = Read("join-name-does-not-resolve-1.22.7");

        Assert.True(RepairCauses.BypassesJoin(recording.Set));
        Assert.False(RepairCauses.BypassesJoin(Given.Healthy()));
        Assert.Matches(
            "does not remove the cause.*other.invalid.*-ColdStart",
            RepairCauses.DescribeRemainingCause(new(recording.Set, recording.Evidence))
        );
    }

    [Fact]
    public void Copy_of_the_leader_is_not_the_leader()
    {
        PetSetObservation set = Read("duplicate-node-id-2.1.0").Set;

        Assert.Equal(["Voter", "Leader", "None"], set.ToPets().Select(static pet => pet.RaftRole));
        Assert.DoesNotContain(
            OperationPreview
                .CreatePlan(new() { Kind = OperationKind.Reset, NamedServers = ["consul-2"] }, Given.Observation(set))
                .Steps,
            static step => step.Action.Contains("leadership", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Each_situation_is_recorded() =>
        Assert.All(Expected.Keys, static name => Assert.NotEmpty(Directory.GetFiles(Folder, $"{name}-*.json")));

    internal static Recording Read(string name) =>
        JsonSerializer.Deserialize<Recording>(File.ReadAllText(Path.Combine(Folder, $"{name}.json")), Options)!;

    internal static CheckInput Diagnose(Recording recording) =>
        CheckInput.Of(recording.Set).NoNodes().Diagnosed(recording.Evidence);

    internal sealed record Recording(PetSetObservation Set, Evidence Evidence);
}
