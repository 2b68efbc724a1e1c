namespace ConsulPets.Observing;

/// <summary>
/// The record of a command that has paused the rollout of a webhook's change. The next update ends the pause.
/// </summary>
/// <param name="TemplateHash">The template with that change. With another template, the record is outdated.</param>
/// <param name="Partition">The partition before the pause. The strategy was RollingUpdate.</param>
internal sealed record PausedRollout(string TemplateHash, int Partition)
{
    public const string AnnotationName = "consulpets.io/paused-rollout";
}
