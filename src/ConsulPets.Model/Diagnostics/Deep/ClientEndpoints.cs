namespace ConsulPets.Diagnostics;

/// <summary>Finds the ports of Services through which applications reach the servers.</summary>
internal static class ClientEndpoints
{
    // The result of a Pod holds 4096 bytes.
    private const int MaxEndpoints = 12;

    /// <param name="setServiceNames">
    /// The Services that belong to the set by their names. Any other Service counts only if it leads to a port of the
    /// servers.
    /// </param>
    public static IReadOnlyList<ClientEndpoint> Find(
        PetSetObservation set,
        IReadOnlyList<ListedService> services,
        IReadOnlyList<string> setServiceNames
    )
    {
        ObservedPod pod = set.Pods.First(static pod => pod.Running);
        int? declaredHttpPort = pod.ConsulPort.Scheme == Uri.UriSchemeHttp ? pod.ConsulPort.Number : null;
        Listener[] tcpListeners =
        [
            new(EndpointKind.Https, "https", FindPort(set, "HTTPSPort", pod.TlsPort)),
            new(EndpointKind.Http, "http", FindPort(set, "HTTPPort", declaredHttpPort)),
        ];
        Listener[] udpListeners = [new(EndpointKind.Dns, "dns-udp", FindPort(set, "DNSPort", 8600))];
        var endpoints = new List<ClientEndpoint>();
        foreach (ListedService service in services)
        {
            bool belongsToSet = setServiceNames.Contains(service.Name);
            if (!belongsToSet && service.Servers.Count == 0)
            {
                continue;
            }

            foreach (ListedPort port in service.Ports)
            {
                Listener[] listeners = port.IsUdp ? udpListeners : tcpListeners;
                Listener? match = belongsToSet
                    ? listeners.FirstOrDefault(listener => listener.PortName == port.Name)
                    : null;
                match ??= listeners.FirstOrDefault(listener =>
                    listener.Number is not null && listener.Number == port.Target
                );
                if (match is not null)
                {
                    endpoints.Add(new ClientEndpoint(service, port, match.Kind, match.Number));
                }
            }
        }

        // The Services of this module and of the chart keep their ports for DNS if a user turns it off.
        endpoints.RemoveAll(static endpoint => endpoint is { Kind: EndpointKind.Dns, ListeningPort: null });
        return [.. endpoints.OrderBy(RankApiFirst).ThenBy(RankSetServicesFirst).Take(MaxEndpoints)];

        static int RankApiFirst(ClientEndpoint endpoint) => endpoint.Kind == EndpointKind.Dns ? 1 : 0;

        int RankSetServicesFirst(ClientEndpoint endpoint) => setServiceNames.Contains(endpoint.Service.Name) ? 0 : 1;
    }

    /// <summary>Returns the name that DNS knows in each datacenter.</summary>
    public static string GetDnsQueryName(PetSetObservation set)
    {
        string domain = FindSetting(set, "DNSDomain") ?? "consul";
        return $"consul.service.{domain.Trim('.')}";
    }

    /// <summary>Returns whether ACLs can hide services from DNS. Only servers with ACLs hide their settings.</summary>
    public static bool HasAcls(PetSetObservation set) => FindSetting(set, "ACLsEnabled") != "false";

    private static string? FindSetting(PetSetObservation set, string name) =>
        set
            .Servers.Select(server => server.Settings.GetValueOrDefault(name))
            .FirstOrDefault(static value => value is not null);

    private static int? FindPort(PetSetObservation set, string setting, int? declaredPort)
    {
        int? port = set.Servers.Select(server => server.FindIntegerSetting(setting))
            .FirstOrDefault(static number => number is not null)
            ?? declaredPort;
        return port is > 0 ? port : null;
    }

    /// <param name="Number">The port of the servers. Null if the protocol is turned off.</param>
    private sealed record Listener(EndpointKind Kind, string PortName, int? Number);
}
