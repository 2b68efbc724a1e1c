namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Lets a change refuse each of its requests to Kubernetes and to Consul at the last moment, also those that it cannot
/// cancel.
/// </summary>
internal static class RequestPrecondition
{
    private static readonly AsyncLocal<Func<ConsulPetsException?>?> Current = new();

    /// <summary>Sets the check for the rest of the calling async method, and for everything that it calls.</summary>
    /// <param name="check">Returns the refusal, or null.</param>
    public static void Set(Func<ConsulPetsException?> check) => Current.Value = check;

    /// <summary>Returns the error that a request would get now. Null if requests are allowed.</summary>
    public static ConsulPetsException? FindRefusal() => Current.Value?.Invoke();

    /// <exception cref="ConsulPetsException">The check refuses the request.</exception>
    public static void Enforce()
    {
        if (FindRefusal() is { } refusal)
        {
            throw refusal;
        }
    }
}
