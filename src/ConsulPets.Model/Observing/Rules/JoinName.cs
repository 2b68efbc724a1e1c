namespace ConsulPets.Observing;

/// <summary>
/// A host name in <c>retry_join</c>. In Kubernetes, it has the form <c>[pod.]service[.namespace[.svc[.domain]]]</c>.
/// </summary>
/// <param name="Service">
/// The Service in the set's namespace that it can mean. Null if it names another namespace.
/// </param>
/// <param name="BelongsToSet">Whether it means the set's headless Service, or a Pod of the set.</param>
internal sealed record JoinName(string Host, string? Service, bool NamesPod, bool BelongsToSet)
{
    /// <returns>Null for an IP address, and for a query such as <c>provider=k8s</c>.</returns>
    public static JoinName? Parse(string address, ObservedWorkload workload)
    {
        if (address.Contains('=', StringComparison.Ordinal) || NetworkAddress.Parse(address) is not null)
        {
            return null;
        }

        string host = address.Split(':')[0];
        string[] labels = host.Split('.');
        bool namesPod = PodNaming.ParseOrdinal(labels[0], workload.Name) is not null;
        string[] serviceLabels = namesPod ? labels[1..] : labels;
        if (serviceLabels.Length == 0)
        {
            return new JoinName(host, Service: null, namesPod, BelongsToSet: true);
        }

        bool namesOtherNamespace = serviceLabels.Length > 1 && serviceLabels[1] != workload.Namespace;
        if (namesOtherNamespace)
        {
            return new JoinName(host, Service: null, namesPod, BelongsToSet: false);
        }

        string service = serviceLabels[0];
        return new JoinName(host, service, namesPod, BelongsToSet: service == workload.ServiceName);
    }
}
