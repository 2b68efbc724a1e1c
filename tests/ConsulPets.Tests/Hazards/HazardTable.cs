using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Hazards;

/// <summary>
/// What each command that changes something does about each hazard. <see cref="HazardTests"/> runs the cells, and fails
/// if one is missing.
/// </summary>
public static class HazardTable
{
    private const string RestartOne = "Restart-ConsulPet consul-1";
    private const string Restart = "Restart-ConsulPetSet consul";
    private const string Reset = "Reset-ConsulPet consul-1";
    private const string Update = "Update-ConsulPetSet consul -Label @{ tier = 'a' }";
    private const string Upgrade = "Update-ConsulPetSet consul -Image hashicorp/consul:1.22.7 -SkipSnapshot";
    private const string Storage = "Update-ConsulPetSet consul -StorageClass standard";
    private const string Undo = "Undo-ConsulPetSet consul";
    private const string Resize = "Resize-ConsulPetSet consul 5";
    private const string Suspend = "Suspend-ConsulPetSet consul";
    private const string Resume = "Resume-ConsulPetSet consul";
    private const string Protect = "Protect-ConsulPetSet consul -Acl";
    private const string Repair = "Repair-ConsulQuorum consul";
    private const string Adopt = "New-ConsulPetSet consul -Acl:$false -Tls -GossipEncryption -AdoptVolumes";
    private const string Remove = "Remove-ConsulPetSet consul";
    private const string RotateCA = "Update-ConsulCA consul";
    private const string RotateKey = "Update-ConsulGossipKey consul";
    private const string RotateCertificate = "Update-ConsulServerCertificate consul";
    private const string Restore = "Restore-ConsulSnapshot";
    private const string Import = "Import-ConsulPetSet";

    private static readonly string[] Restarts = [RestartOne, Restart, Reset, Storage];
    private static readonly string[] Rollouts = [.. Restarts, Update, Undo, Resize, Protect];
    private static readonly string[] NewPods =
    [
        "Restart-ConsulPet consul-0",
        Restart,
        $"{Update} -ReplacePods",
        $"{Undo} -ReplacePods",
    ];
    private static readonly string[] Rotations = [RotateCA, RotateKey, RotateCertificate];
    private static readonly string[] Backups = ["Enable-ConsulBackup", "Disable-ConsulBackup"];
    private static readonly string[] Requests =
    [
        "Move-ConsulLeader",
        "Remove-ConsulRaftPeer",
        "Remove-StalePet",
        "Set-ConsulAutopilot",
        "Invoke-ConsulApi",
        "Set-ConsulKey",
        "Import-ConsulKey",
        "Remove-ConsulKey",
        "New-ConsulToken",
        "Remove-ConsulToken",
    ];

    private static readonly Unaffected Files = new(
        "They only write a local file.",
        "Save-ConsulSnapshot",
        "Save-ConsulDiagnostic",
        "Export-ConsulKey",
        "Export-ConsulPetSet",
        "Export-ConsulReport"
    );

    private static readonly Unaffected RotateToken = new(
        "It restarts servers as Restart-ConsulPetSet does. For shared and managed tokens, see ManagementTokenScenario.",
        "Update-ConsulManagementToken"
    );

    private static readonly Unaffected Releases = new(
        "They rehearse and run the operations of Update-ConsulPetSet. They need Helm, so see ReleaseUpgradeScenario.",
        "Update-ConsulRelease",
        "Undo-ConsulRelease"
    );

    private static readonly Unaffected NoRestart = new(
        "They neither stop nor start a server.",
        [.. Backups, .. Requests, Restore, Import]
    );

    public static IReadOnlyList<Hazard> Rows { get; } =
    [
        new(
            "an expired certificate",
            static set => set.ExpireCertificate(),
            new Refused("CertificateExpired", [.. Rollouts, Upgrade, .. Forced(Rollouts)]),
            new Says("certificate has expired", Suspend),
            new Says("unless its new Pod gets", $"{Restart} -Force")
            {
                Given = static set => set.Set.Change(static workload => workload["metadata"]!["annotations"] = null),
            },
            new Unaffected(
                "No running server is at stake. If the servers cannot connect, the error names the certificate.",
                Resume,
                Adopt,
                Repair
            ),
            new Unaffected(
                "They need no new connection between the servers, or replace the certificate.",
                [.. Rotations, Remove]
            ),
            NoRestart,
            RotateToken,
            Releases,
            Files
        ),
        new(
            "a renewed certificate that the servers have not loaded",
            static set => set.RenewCertificate(),
            new FirstSends("PUT", ".*/v1/agent/reload", [.. Rollouts, .. Forced(Rollouts)]),
            new Says("1 load the renewed certificate", Rollouts),
            new Unaffected(
                "Each server that starts reads the Secret, and none keeps running beside it.",
                Suspend,
                Resume,
                Adopt,
                Remove
            ),
            new Unaffected(
                "No running server is at stake. If the servers cannot connect, the error names the certificate.",
                Repair
            ),
            new Unaffected("They restart no server.", Rotations),
            NoRestart,
            RotateToken,
            Releases,
            Files
        ),
        new(
            "a change that waits for its rollout",
            static set => set.WriteTemplate(static template => template["spec"]!["priorityClassName"] = "high"),
            new Refused("PetSetIsUpdating", [.. Restarts, Update, Resize, Suspend, Protect]),
            new Says("2 write the Pod template.*the one that the servers run", Undo),
            new Says("is not rolled out yet: priority class", Repair) { Given = static set => set.LoseMajority() },
            new Unaffected(
                "No server runs anything else than the template. For the image, see the row of the newer version.",
                Resume,
                Adopt,
                Remove
            ),
            new Unaffected("They restart no server.", Rotations),
            NoRestart,
            RotateToken,
            Releases,
            Files
        ),
        new(
            "the update strategy Recreate",
            static set =>
                set.Set.Change(static workload =>
                    workload["spec"]!["updateStrategy"] = new JsonObject { ["type"] = "Recreate" }
                ),
            new Refused("UpdateStrategyUnsafe", [Update, Upgrade, Undo, Protect, .. Forced([Update])]),
            new Unaffected(
                "They keep the Pod template of running servers, so the strategy has no effect.",
                [.. Restarts, .. Rotations, Resize, Suspend, Resume, Adopt, Repair, Remove]
            ),
            NoRestart,
            RotateToken,
            Releases,
            Files
        ),
        new(
            "configuration files that Consul rejects",
            static set => set.BreakFiles(),
            new Refused("ServerConfigInvalid", [.. Restarts, Update, Upgrade, Undo, Resize, Suspend]),
            new Refused("ImageNotUsable", $"{Upgrade} -Force"),
            new Says("1 validate the settings", Protect),
            new Unaffected(
                "No running server is at stake. If one crashes, the error quotes Consul.",
                Resume,
                Adopt,
                Repair,
                Remove
            ),
            new Unaffected("Consul rejects a reload of such files, and keeps running.", Rotations),
            NoRestart,
            RotateToken,
            Releases,
            Files
        ),
        new(
            "another set in the same Consul cluster",
            static set => set.AddOtherSet(),
            new Refused("CAIsShared", RotateCA, $"{RotateCA} -TrustOnly"),
            new Refused("ProtectionNotSupported", Protect),
            new Says("store the new key for default/green", RotateKey),
            new Says("'green' join only through 'consul'", Suspend, Remove),
            new Says("other servers of the Consul cluster keep running", Suspend),
            new FirstSends(
                "GET",
                ".*/leases/green-consulpets",
                [.. Restarts, Update, Undo, Resize, Suspend, RotateKey, RotateCertificate]
            ),
            new Unaffected("They only add servers.", Resume, Adopt),
            new Unaffected(
                "They judge the whole Raft configuration, whichever set a server belongs to.",
                [.. Requests, Repair, Restore]
            ),
            new Unaffected("They change only objects of their own set, and no server.", [.. Backups, Import]),
            RotateToken,
            Releases,
            Files
        ),
        new(
            "another datacenter",
            static set => set.AddDatacenter(primary: "dc1"),
            new Refused("CAIsShared", RotateCA, $"{RotateCA} -TrustOnly"),
            new Refused("GossipKeyIsShared", RotateKey),
            new Refused("ProtectionNotSupported", Protect),
            new Says("primary datacenter.* west cannot change ACLs", Suspend, Remove),
            new Says("Upgrade the primary before", Upgrade)
            {
                Instead = static set => set.AddDatacenter(primary: "west"),
            },
            new Unaffected(
                "The datacenter keeps its leader, its keys, and its CA.",
                [.. Restarts, Resize, RotateCertificate]
            ),
            new Unaffected("A rollback to a newer version is prepared as an update is.", Undo),
            new Unaffected("They only bring a datacenter back.", Resume, Adopt, Repair),
            new Unaffected("It refuses the snapshot of another datacenter, federated or not.", Restore),
            new Unaffected("They concern only their own datacenter.", [.. Backups, .. Requests, Import]),
            RotateToken,
            Releases,
            Files
        ),
        new(
            "a GitOps controller",
            static set => set.AddController(),
            new Refused(
                "PetSetIsManaged",
                Update,
                "Update-ConsulPetSet consul -StorageSize 20Gi",
                Undo,
                Resize,
                Suspend,
                Protect,
                Remove
            ),
            new Refused("PetSetIsManaged", Resume) { Given = static set => set.Suspend() },
            new Refused("SecretIsManaged", RotateKey, RotateCA),
            new Says("1 load the certificate", RotateCertificate),
            new Unaffected(
                "They change Pods, volumes, or Consul's state, which Git does not contain.",
                [RestartOne, Restart, Reset, Repair, Restore, .. Requests]
            ),
            new Unaffected("They only add what is missing, and a controller keeps that.", Adopt, Import),
            new Unaffected(
                "They depend on the controller of their CronJob, and not on that of the set. See GitOpsTests.",
                Backups
            ),
            RotateToken,
            Releases,
            Files
        ),
        new(
            "a version that is too new for one step",
            static set => set.WriteImage(HazardSet.DistantImage),
            new Refused("PetSetIsUpdating", [.. Restarts, Update, Resize, Suspend, Protect]),
            new Refused("PetSetIsUpdating", Resume) { Given = static set => set.Suspend() },
            new Refused("UpgradeNotSupported", "Update-ConsulPetSet consul"),
            new Says("2 write the Pod template.*the one that the servers run", Undo),
            new Says("is not rolled out yet: image", Repair) { Given = static set => set.LoseMajority() },
            new Unaffected(
                "The image of a new set is an argument, and not a state of the set. See AdoptedImageTests.",
                Adopt,
                Remove
            ),
            new Unaffected("They restart no server.", Rotations),
            NoRestart,
            RotateToken,
            Releases,
            Files
        ),
        new(
            "the data does not outlive its Pod",
            static set => set.MarkClaims(),
            new Refused("DataWouldBeLost", [Suspend, Remove, .. Forced([Suspend, Remove])]),
            new Refused("DataWouldBeLost", Suspend) { Instead = static set => set.MarkClaims(1) },
            new Refused("DataWouldBeLost", Suspend) { Instead = static set => set.LetPodsOwnClaims() },
            new Refused("DataWouldBeLost", Suspend, Remove) { Instead = static set => set.MoveDataOffClaims() },
            new Refused("DataWouldBeLost", [.. NewPods, .. Forced(NewPods)])
            {
                Given = static set => set.KeepOneServer(),
            },
            new Refused("VolumesLost", Resume)
            {
                Given = static set => set.Suspend(),
                Instead = static set => set.DeleteClaims(),
            },
            new Unaffected(
                "They stop a server only while the others have quorum, and so the data. See LastCopyTests.",
                Reset,
                Storage,
                Resize,
                Protect
            ),
            new Unaffected("It restarts Consul inside the Pod of the survivor.", Repair),
            new Unaffected(
                "It does not adopt a claim that is marked for deletion, and deletes no Pod that has data.",
                Adopt
            ),
            new Unaffected("They restart no server.", Rotations),
            NoRestart,
            RotateToken,
            Releases,
            Files
        ),
        new(
            "another change while the command waits at its prompt",
            static set => set.WriteTemplate(static template => template["spec"]!["priorityClassName"] = "high"),
            new RefusedAfterPrompt(
                "PetSetChanged",
                [.. Restarts, Update, Upgrade, Undo, Resize, Suspend, .. Forced([Update, Undo])]
            ),
            new RefusedAfterPrompt("PetSetIsUpdating", Protect),
            new RefusedAfterPrompt("PetSetChanged", Resize)
            {
                Instead = static set => set.Set.Change(static workload => workload["spec"]!["replicas"] = 7),
            },
            new RefusedAfterPrompt("CertificateExpired", Restart, Update)
            {
                Given = static set => set.Shell.Host.Clock = TestClock.Frozen(),
                Instead = static set => set.ExpireCertificateSlowly(),
            },
            new Unaffected("It refuses any edit since the suspension, also one during its prompt.", Resume),
            new Unaffected(
                "They plan each step from a new observation. "
                    + "A repair also refuses to lose more than the user confirmed.",
                [Repair, .. Rotations]
            ),
            new Unaffected(
                "Each write names the version or the UID that the plan has seen, or creates only what is missing.",
                Import,
                Remove,
                Adopt
            ),
            new Unaffected("They do not depend on the Pod template or the size.", [.. Requests, Restore]),
            new Unaffected("They change only the backups.", Backups),
            RotateToken,
            Releases,
            Files
        ),
        new(
            "a client Service that a killed update has left with one server",
            static set => set.NarrowService(),
            new Says(
                "restore the selector of",
                RestartOne,
                Restart,
                Reset,
                Update,
                Undo,
                Resize,
                Suspend,
                "Resize-ConsulPetSet consul 3"
            ),
            new Unaffected(
                "They stop and start servers only with the same planner, which restores the selector first.",
                Storage,
                Protect,
                Resume
            ),
            new Unaffected(
                "No server answers before they run, or none is meant to answer afterward.",
                Repair,
                Adopt,
                Remove
            ),
            new Unaffected("They restart no server.", Rotations),
            NoRestart,
            RotateToken,
            Releases,
            Files
        ),
        new(
            "a Service that selects a label that the servers would lose",
            static set => set.Select("tier", "b"),
            new Refused("ServiceWouldBeEmpty", [Update, Undo, .. Forced([Update, Undo])])
            {
                Given = static set => set.AddLabel("tier", "b"),
            },
            new Refused("ServiceWouldBeEmpty", $"{Undo} -Force")
            {
                Given = static set => set.AddLabel(ServiceHazards.Serving, "true"),
                Instead = static set => set.Select(ServiceHazards.Serving, "true"),
            },
            new Unaffected(
                "They change no label. For a template that waits, see ServiceSelectorTests.",
                [.. Restarts, Resize, Suspend, Protect]
            ),
            new Unaffected(
                "No server answers before they run, or none is meant to answer afterward.",
                Resume,
                Repair,
                Adopt,
                Remove
            ),
            new Unaffected("They restart no server.", Rotations),
            NoRestart,
            RotateToken,
            Releases,
            Files
        ),
        new(
            "an Enterprise license that has ended",
            static set => set.EndLicense(),
            new Refused("LicenseExpired", [.. Restarts, Update, Undo, Suspend, Protect])
            {
                Given = static set => set.AddLicense(),
            },
            new Unaffected(
                "They stop no server that has to start again.",
                [Resize, Resume, Adopt, Remove, .. Rotations]
            ),
            new Unaffected(
                "Without a leader, nothing works until the survivor restarts. If it cannot, the error quotes Consul.",
                Repair
            ),
            NoRestart,
            RotateToken,
            Releases,
            Files
        ),
    ];

    private static IEnumerable<string> Forced(string[] commands) =>
        commands.Select(static command => $"{command} -Force");
}
