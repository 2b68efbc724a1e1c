namespace ConsulPets.Sandbox.Store;

/// <summary>The options of a write.</summary>
/// <param name="Manager">The field manager. Null to record no owner.</param>
/// <param name="Version">The version of the kind that the writer uses. Null for the preferred one.</param>
/// <param name="Subresource"><c>status</c>, <c>scale</c>, or null for the object itself.</param>
/// <param name="DryRun">Whether to do everything except the write.</param>
/// <param name="SetsManagedFields">
/// Whether the caller has already updated <c>managedFields</c>, as server-side apply does.
/// </param>
internal sealed record WriteRequest(
    string? Manager = null,
    string? Version = null,
    string? Subresource = null,
    bool DryRun = false,
    bool SetsManagedFields = false
)
{
    public static WriteRequest Controller { get; } = new("kube-controller-manager");

    public static WriteRequest Status { get; } = new("kube-controller-manager", Subresource: "status");

    public static WriteRequest NodeStatus { get; } = new("kubelet", Subresource: "status");
}

/// <summary>The options of a deletion.</summary>
/// <param name="GracePeriodSeconds">
/// The time for the processes of a Pod to end. Null for the Pod's own grace period.
/// </param>
/// <param name="Propagation"><c>Foreground</c>, <c>Background</c>, or <c>Orphan</c>. Null for Background.</param>
/// <param name="Uid">The required unique ID. Null for any.</param>
/// <param name="ResourceVersion">The required version. Null for any.</param>
/// <param name="DryRun">Whether to do everything except the deletion.</param>
internal sealed record DeleteRequest(
    long? GracePeriodSeconds = null,
    string? Propagation = null,
    string? Uid = null,
    string? ResourceVersion = null,
    bool DryRun = false
);
