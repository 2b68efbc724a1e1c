namespace ConsulPets.Observing;

/// <summary>The annotation of a claim that says which client agents have used its server.</summary>
/// <param name="ClaimUid">A copy of the claim can have the annotation, but never this UID.</param>
/// <param name="ServerId">
/// The node ID on the volume at the first record. Another one shows that the files were replaced.
/// </param>
/// <param name="AgentIds">The node IDs of the agents.</param>
internal sealed record AgentRecord(string? ClaimUid, string? ServerId, IReadOnlyList<string>? AgentIds)
{
    public const string AnnotationName = "consulpets.io/agents";
}
