namespace ConsulPets.Observing;

/// <summary>The label by which a Service can leave out a server that restarts.</summary>
internal static class ServiceLabel
{
    public const string Name = "consulpets.io/serving";

    /// <summary>The value in the Pod template.</summary>
    public const string Inside = "true";

    /// <summary>Marks a Pod that is outside, also if it does not have the label.</summary>
    public const string OutsideAnnotation = "consulpets.io/outside-service";

    /// <summary>Returns whether all revisions with which a Pod can return have the label.</summary>
    public static bool IsOnAll(ObservedWorkload workload, IEnumerable<ObservedPod> pods) =>
        workload.TemplateLabels.GetValueOrDefault(Name) == Inside
        && pods.All(static pod => pod.IsLabeledInside is not null);
}
