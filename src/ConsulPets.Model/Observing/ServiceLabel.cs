namespace ConsulPets.Observing;

/// <summary>The label by which a Service can leave out a server that restarts.</summary>
internal static class ServiceLabel
{
    public const string Name = "consulpets.io/serving";

    /// <summary>The value in the Pod template.</summary>
    public const string Inside = "true";

    /// <summary>Marks a Pod that is outside, also if it does not have the label.</summary>
    public const string OutsideAnnotation = "consulpets.io/outside-service";
}
