namespace ConsulPets.Observing;

/// <summary>
/// A host name in <c>retry_join</c>. In Kubernetes, it has the form <c>[pod.]service[.namespace[.svc[.domain]]]</c>.
/// </summary>
/// <param name="Service">
/// The Service in the set's namespace that it can mean. Null if it names another namespace.
/// </param>
/// <param name="IsOwn">Whether it means the set's headless Service, or a Pod of the set.</param>
internal sealed record JoinName(string Host, string? Service, bool NamesPod, bool IsOwn)
{
    /// <returns>Null for an IP address, and for a query such as <c>provider=k8s</c>.</returns>
    public static JoinName? Of(string address, ObservedWorkload workload)
    {
        if (address.Contains('=', StringComparison.Ordinal) || NetworkAddress.Parse(address) is not null)
        {
            return null;
        }

        string host = address.Split(':')[0];
        string[] labels = host.Split('.');
        bool namesPod = PetName.Ordinal(labels[0], workload.Name) is not null;
        labels = namesPod ? labels[1..] : labels;
        string? service =
            labels is [var name, .. var rest] && (rest.Length == 0 || rest[0] == workload.Namespace) ? name : null;
        return new(
            host,
            service,
            namesPod,
            labels.Length == 0 || (service is not null && service == workload.ServiceName)
        );
    }
}
