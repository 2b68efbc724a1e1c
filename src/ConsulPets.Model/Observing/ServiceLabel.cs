namespace ConsulPets.Observing;

/// <summary>The label by which a Service can leave out a server that restarts.</summary>
internal static class ServiceLabel
{
    public const string Name = "consulpets.io/serving";

    /// <summary>The value in the Pod template.</summary>
    public const string ServingValue = "true";

    /// <summary>Marks a Pod that is outside, also if it does not have the label.</summary>
    public const string OutsideAnnotation = "consulpets.io/outside-service";

    /// <summary>Returns whether all revisions with which a Pod can return have the label.</summary>
    public static bool IsOnAllRevisions(ObservedWorkload workload, IEnumerable<ObservedPod> pods) =>
        workload.TemplateLabels.GetValueOrDefault(Name) == ServingValue
        && pods.All(static pod => pod.HasServingLabel is not null);
}
