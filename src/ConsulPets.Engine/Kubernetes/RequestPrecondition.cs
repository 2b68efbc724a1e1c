namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Lets a change refuse each of its requests to Kubernetes and to Consul at the last moment, also those that it cannot
/// cancel.
/// </summary>
internal static class RequestPrecondition
{
    private static readonly AsyncLocal<Action?> Current = new();

    /// <summary>Sets the check for the rest of the calling async method, and for everything that it calls.</summary>
    public static void Set(Action check) => Current.Value = check;

    /// <exception cref="ConsulPetsException">The check refuses the request.</exception>
    public static void Enforce() => Current.Value?.Invoke();
}
