namespace ConsulPets;

// Each cause is in docs/about_ConsulPets_Errors.md, which a test compares with this list.
#pragma warning disable CS1591

/// <summary>Every error that ConsulPets reports. The name is the ID that a script can rely on.</summary>
public enum ErrorId
{
    [ErrorKind(ErrorKind.InvalidOperation)]
    AclsNotEnabled,

    [ErrorKind(ErrorKind.InvalidArgument)]
    AddressInvalid,

    [ErrorKind(ErrorKind.InvalidOperation)]
    AdmissionCausedRestart,

    [ErrorKind(ErrorKind.InvalidOperation)]
    AdmissionWouldRestart,

    [ErrorKind(ErrorKind.InvalidOperation)]
    AgentsNotPrepared,

    [ErrorKind(ErrorKind.ResourceBusy)]
    AutopilotChanged,

    [ErrorKind(ErrorKind.InvalidArgument)]
    AutopilotValueInvalid,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    BackupNotEnabled,

    [ErrorKind(ErrorKind.InvalidOperation)]
    BackupNotEncrypted,

    [ErrorKind(ErrorKind.ResourceExists)]
    BackupNotManaged,

    [ErrorKind(ErrorKind.InvalidOperation)]
    BackupNotSupported,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    BackupRunFailed,

    [ErrorKind(ErrorKind.InvalidOperation)]
    BootstrapExpectNotManaged,

    [ErrorKind(ErrorKind.InvalidArgument)]
    CACertificateInvalid,

    [ErrorKind(ErrorKind.InvalidOperation)]
    CAHasClients,

    [ErrorKind(ErrorKind.InvalidOperation)]
    CAIsShared,

    [ErrorKind(ErrorKind.InvalidArgument)]
    CAKeyRequired,

    [ErrorKind(ErrorKind.InvalidArgument)]
    CanaryIsLeader,

    [ErrorKind(ErrorKind.InvalidOperation)]
    CANotManaged,

    [ErrorKind(ErrorKind.InvalidOperation)]
    CertificateExpired,

    [ErrorKind(ErrorKind.InvalidOperation)]
    CertificateNotCreated,

    [ErrorKind(ErrorKind.InvalidOperation)]
    CertificateNotManaged,

    [ErrorKind(ErrorKind.InvalidArgument)]
    ChangeRejected,

    [ErrorKind(ErrorKind.AuthenticationError)]
    ClientCertificateExpired,

    [ErrorKind(ErrorKind.AuthenticationError)]
    ClusterCertificateNotTrusted,

    [ErrorKind(ErrorKind.ConnectionError)]
    ClusterUnreachable,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ComparisonIncomplete,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ConfirmationRequired,

    [ErrorKind(ErrorKind.ConnectionError)]
    ConnectionLost,

    [ErrorKind(ErrorKind.ResourceBusy)]
    ConsulBusy,

    [ErrorKind(ErrorKind.ConnectionError)]
    ConsulCertificateNotTrusted,

    [ErrorKind(ErrorKind.ResourceBusy)]
    ConsulConflict,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ConsulDowngrade,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    ConsulHealthUnknown,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    ConsulNotFound,

    [ErrorKind(ErrorKind.PermissionDenied)]
    ConsulPermissionDenied,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    ConsulRequestFailed,

    [ErrorKind(ErrorKind.InvalidArgument)]
    ConsulRequestInvalid,

    [ErrorKind(ErrorKind.PermissionDenied)]
    ConsulResultsFiltered,

    [ErrorKind(ErrorKind.ConnectionError)]
    ConsulUnreachable,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    ContainerNotFound,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    ContextNotFound,

    [ErrorKind(ErrorKind.AuthenticationError)]
    CredentialPluginFailed,

    [ErrorKind(ErrorKind.AuthenticationError)]
    CredentialPluginNotAllowed,

    [ErrorKind(ErrorKind.InvalidOperation)]
    DaemonSetHasNoSize,

    [ErrorKind(ErrorKind.InvalidOperation)]
    DataNotChecked,

    [ErrorKind(ErrorKind.InvalidData)]
    DataNotReadable,

    [ErrorKind(ErrorKind.InvalidOperation)]
    DataWouldBeLost,

    [ErrorKind(ErrorKind.InvalidOperation)]
    DataLost,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    DestinationNotUsable,

    [ErrorKind(ErrorKind.ResourceExists)]
    DiagnosticExists,

    [ErrorKind(ErrorKind.InvalidArgument)]
    DiagnosticUnwritable,

    [ErrorKind(ErrorKind.ResourceBusy)]
    DisruptionBudgetExceeded,

    [ErrorKind(ErrorKind.ResourceBusy)]
    EnvironmentInUse,

    [ErrorKind(ErrorKind.InvalidArgument)]
    EvenReplicas,

    [ErrorKind(ErrorKind.InvalidArgument)]
    ExportNeedsOneNamespace,

    [ErrorKind(ErrorKind.ResourceExists)]
    FieldConflict,

    [ErrorKind(ErrorKind.InvalidOperation)]
    GossipKeyDiffers,

    [ErrorKind(ErrorKind.InvalidOperation)]
    GossipKeyIsShared,

    [ErrorKind(ErrorKind.InvalidOperation)]
    GossipNotEncrypted,

    [ErrorKind(ErrorKind.InvalidOperation)]
    HelmFailed,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    HelmNotUsable,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    ImageNotChecked,

    [ErrorKind(ErrorKind.InvalidArgument)]
    ImageNotUsable,

    [ErrorKind(ErrorKind.ResourceBusy)]
    ImportInterrupted,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ImportWouldRestart,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    InFileUnreadable,

    [ErrorKind(ErrorKind.InvalidArgument)]
    InvalidArgument,

    [ErrorKind(ErrorKind.InvalidOperation)]
    KeyNotChanged,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    KeyNotFound,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    KeyringUnavailable,

    [ErrorKind(ErrorKind.InvalidData)]
    KeySourceInvalid,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    KeySourceUnreadable,

    [ErrorKind(ErrorKind.InvalidData)]
    KubeConfigInvalid,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    KubeConfigNotFound,

    [ErrorKind(ErrorKind.ResourceBusy)]
    KubernetesBusy,

    [ErrorKind(ErrorKind.ResourceBusy)]
    KubernetesConflict,

    [ErrorKind(ErrorKind.PermissionDenied)]
    KubernetesForbidden,

    [ErrorKind(ErrorKind.InvalidArgument)]
    KubernetesInvalid,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    KubernetesNotFound,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    KubernetesRequestFailed,

    [ErrorKind(ErrorKind.AuthenticationError)]
    KubernetesUnauthorized,

    [ErrorKind(ErrorKind.InvalidOperation)]
    LeaderNotInPetSet,

    [ErrorKind(ErrorKind.OperationTimeout)]
    LeaderTransferTimedOut,

    [ErrorKind(ErrorKind.InvalidOperation)]
    LeaderTransferUnsupported,

    [ErrorKind(ErrorKind.ResourceBusy)]
    LeaseLost,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    LeaveOnTerminateUnknown,

    [ErrorKind(ErrorKind.ResourceExists)]
    LeftoverVolumes,

    [ErrorKind(ErrorKind.InvalidOperation)]
    LicenseExpired,

    [ErrorKind(ErrorKind.ResourceBusy)]
    LocalPortUnavailable,

    [ErrorKind(ErrorKind.PermissionDenied)]
    LocalPortUnprotected,

    [ErrorKind(ErrorKind.InvalidData)]
    ManifestContainsSecret,

    [ErrorKind(ErrorKind.ResourceExists)]
    ManifestExists,

    [ErrorKind(ErrorKind.InvalidData)]
    ManifestHasMultiplePetSets,

    [ErrorKind(ErrorKind.InvalidData)]
    ManifestHasNoPetSet,

    [ErrorKind(ErrorKind.InvalidData)]
    ManifestInvalid,

    [ErrorKind(ErrorKind.InvalidData)]
    ManifestKindNotServed,

    [ErrorKind(ErrorKind.InvalidArgument)]
    ManifestNamespaceMismatch,

    [ErrorKind(ErrorKind.InvalidData)]
    ManifestNotConvertible,

    [ErrorKind(ErrorKind.InvalidData)]
    ManifestNotRendered,

    [ErrorKind(ErrorKind.InvalidData)]
    ManifestTooLarge,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    ManifestUnreadable,

    [ErrorKind(ErrorKind.InvalidArgument)]
    ManifestUnwritable,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    MemberNotFound,

    [ErrorKind(ErrorKind.InvalidOperation)]
    MemberNotStale,

    [ErrorKind(ErrorKind.InvalidArgument)]
    MemoryLimitTooLow,

    [ErrorKind(ErrorKind.InvalidArgument)]
    MinQuorumTooLarge,

    [ErrorKind(ErrorKind.InvalidArgument)]
    NameInvalid,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    NoConsulLeader,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    NodeNotFound,

    [ErrorKind(ErrorKind.InvalidOperation)]
    NoOtherVoter,

    [ErrorKind(ErrorKind.InvalidData)]
    NotConsul,

    [ErrorKind(ErrorKind.ResourceBusy)]
    OperationInProgress,

    [ErrorKind(ErrorKind.InvalidData)]
    OperationStateInvalid,

    [ErrorKind(ErrorKind.ResourceExists)]
    OutFileExists,

    [ErrorKind(ErrorKind.InvalidArgument)]
    OutFileUnwritable,

    [ErrorKind(ErrorKind.ResourceExists)]
    OwnFieldConflict,

    [ErrorKind(ErrorKind.InvalidOperation)]
    PetCannotBeLeader,

    [ErrorKind(ErrorKind.ResourceBusy)]
    PetIsJoining,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    PetNotFound,

    [ErrorKind(ErrorKind.InvalidArgument)]
    PetSetAmbiguous,

    [ErrorKind(ErrorKind.ResourceBusy)]
    PetSetChanged,

    [ErrorKind(ErrorKind.InvalidOperation)]
    PetSetCheckFailed,

    [ErrorKind(ErrorKind.ResourceExists)]
    PetSetExists,

    [ErrorKind(ErrorKind.InvalidOperation)]
    PetSetHasNoVolumes,

    [ErrorKind(ErrorKind.ResourceBusy)]
    PetSetIsDeleting,

    [ErrorKind(ErrorKind.ResourceBusy)]
    PetSetIsLocked,

    [ErrorKind(ErrorKind.InvalidOperation)]
    PetSetIsManaged,

    [ErrorKind(ErrorKind.InvalidOperation)]
    PetSetIsSuspended,

    [ErrorKind(ErrorKind.ResourceBusy)]
    PetSetIsUpdating,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    PetSetNotFound,

    [ErrorKind(ErrorKind.InvalidData)]
    PetSetNotInManifest,

    [ErrorKind(ErrorKind.InvalidOperation)]
    PetSetNotManaged,

    [ErrorKind(ErrorKind.InvalidArgument)]
    PetSetNotSpecified,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    PetSetNotStable,

    [ErrorKind(ErrorKind.ResourceBusy)]
    PetSetWasReplaced,

    [ErrorKind(ErrorKind.ResourceBusy)]
    PetWasReplaced,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    PodCommandFailed,

    [ErrorKind(ErrorKind.InvalidOperation)]
    PodRejected,

    [ErrorKind(ErrorKind.ConnectionError)]
    PodUnreachable,

    [ErrorKind(ErrorKind.InvalidArgument)]
    PrimarySecretsRequired,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ProbeNotSupported,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ProtectionNotSupported,

    [ErrorKind(ErrorKind.InvalidOperation)]
    QuorumWouldBeLost,

    [ErrorKind(ErrorKind.InvalidOperation)]
    RaftPeerHasNoPetSet,

    [ErrorKind(ErrorKind.InvalidOperation)]
    RaftPeerHasPod,

    [ErrorKind(ErrorKind.InvalidOperation)]
    RaftPeerIsAlive,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    RaftPeerNotFound,

    [ErrorKind(ErrorKind.OperationTimeout)]
    RaftPeerNotRemoved,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    RaftPeersUnavailable,

    [ErrorKind(ErrorKind.InvalidArgument)]
    ReleaseAmbiguous,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ReleaseDiffers,

    [ErrorKind(ErrorKind.ResourceBusy)]
    ReleaseIsPending,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    ReleaseNotFound,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ReleaseRejected,

    [ErrorKind(ErrorKind.InvalidArgument)]
    ReplicasInvalid,

    [ErrorKind(ErrorKind.ResourceExists)]
    ReportExists,

    [ErrorKind(ErrorKind.InvalidArgument)]
    ReportUnwritable,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    RevisionNotFound,

    [ErrorKind(ErrorKind.InvalidOperation)]
    RollbackNeedsHelm,

    [ErrorKind(ErrorKind.InvalidData)]
    SecretIncomplete,

    [ErrorKind(ErrorKind.InvalidOperation)]
    SecretIsManaged,

    [ErrorKind(ErrorKind.ResourceExists)]
    SecretNotManaged,

    [ErrorKind(ErrorKind.ResourceExists)]
    SecretsDiffer,

    [ErrorKind(ErrorKind.InvalidArgument)]
    ServerConfigInvalid,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    ServerConfigNotFound,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ServerConfigNotManaged,

    [ErrorKind(ErrorKind.InvalidArgument)]
    ServerConfigSecret,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ServerDataDiffers,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ServerLacksMemory,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ServerNotServing,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ServerReturnedEmpty,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ServersCanReturn,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ServersNotConnected,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ServersWouldSplit,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    ServiceNotFound,

    [ErrorKind(ErrorKind.InvalidOperation)]
    ServiceWouldBeEmpty,

    [ErrorKind(ErrorKind.InvalidOperation)]
    SessionClosed,

    [ErrorKind(ErrorKind.InvalidArgument)]
    SessionMismatch,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    SessionNotFound,

    [ErrorKind(ErrorKind.ResourceBusy)]
    SizeChanged,

    [ErrorKind(ErrorKind.InvalidArgument)]
    SizeNotRecorded,

    [ErrorKind(ErrorKind.InvalidOperation)]
    SnapshotEntryNotRestored,

    [ErrorKind(ErrorKind.ResourceExists)]
    SnapshotExists,

    [ErrorKind(ErrorKind.InvalidData)]
    SnapshotInvalid,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    SnapshotKeyNotFound,

    [ErrorKind(ErrorKind.InvalidOperation)]
    SnapshotKeyNotRestored,

    [ErrorKind(ErrorKind.InvalidOperation)]
    SnapshotNeedsAcls,

    [ErrorKind(ErrorKind.InvalidOperation)]
    SnapshotNotRestored,

    [ErrorKind(ErrorKind.InvalidData)]
    SnapshotNotSupported,

    [ErrorKind(ErrorKind.InvalidOperation)]
    SnapshotOfOtherCluster,

    [ErrorKind(ErrorKind.InvalidOperation)]
    SnapshotOfOtherDatacenter,

    [ErrorKind(ErrorKind.InvalidData)]
    SnapshotTestFailed,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    SnapshotUnreadable,

    [ErrorKind(ErrorKind.InvalidArgument)]
    SnapshotUnwritable,

    [ErrorKind(ErrorKind.OperationTimeout)]
    StaleMemberNotRemoved,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    StorageClassNotFound,

    [ErrorKind(ErrorKind.InvalidArgument)]
    SuspendedSizeDiffers,

    [ErrorKind(ErrorKind.OperationTimeout)]
    TemporaryServerFailed,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    TlsFileUnreadable,

    [ErrorKind(ErrorKind.InvalidOperation)]
    TlsNotEnabled,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    TokenFileUnreadable,

    [ErrorKind(ErrorKind.InvalidOperation)]
    TokenInUse,

    [ErrorKind(ErrorKind.InvalidOperation)]
    TokenIsShared,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    TokenNotFound,

    [ErrorKind(ErrorKind.ResourceExists)]
    TokenNotManaged,

    [ErrorKind(ErrorKind.PermissionDenied)]
    TokenNotRestored,

    [ErrorKind(ErrorKind.ResourceUnavailable)]
    TokenNotYetValid,

    [ErrorKind(ErrorKind.InvalidArgument)]
    TokenRequired,

    [ErrorKind(ErrorKind.InvalidOperation)]
    TokenRevived,

    [ErrorKind(ErrorKind.PermissionDenied)]
    TokenSecretNotFound,

    [ErrorKind(ErrorKind.InvalidOperation)]
    TwoClusters,

    [ErrorKind(ErrorKind.InvalidOperation)]
    UINotEnabled,

    [ErrorKind(ErrorKind.InvalidOperation)]
    UpdateStrategyUnsafe,

    [ErrorKind(ErrorKind.InvalidOperation)]
    UpgradeNotSupported,

    [ErrorKind(ErrorKind.InvalidOperation)]
    VolumesDeletedWhenScaled,

    [ErrorKind(ErrorKind.InvalidOperation)]
    VolumesInUse,

    [ErrorKind(ErrorKind.ObjectNotFound)]
    VolumesLost,

    [ErrorKind(ErrorKind.OperationTimeout)]
    WaitTimedOut,
}
