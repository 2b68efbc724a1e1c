namespace ConsulPets.Diagnostics;

/// <summary>Finds the ports of Services through which applications reach the servers.</summary>
internal static class Entrances
{
    // The result of a Pod holds 4096 bytes.
    private const int Most = 12;

    /// <param name="known">
    /// The Services that belong to the set by their names. Any other Service counts only if it leads to a port of the
    /// servers.
    /// </param>
    public static IReadOnlyList<Entrance> Of(
        PetSetObservation set,
        IReadOnlyList<ListedService> services,
        IReadOnlyList<string> known
    )
    {
        ObservedPod pod = set.Pods.First(static pod => pod.Running);
        (EntranceKind Kind, string Name, int? Port)[] offers =
        [
            (EntranceKind.Https, "https", Port(set, "HTTPSPort", pod.TlsPort)),
            (
                EntranceKind.Http,
                "http",
                Port(set, "HTTPPort", pod.ConsulPort.Scheme == Uri.UriSchemeHttp ? pod.ConsulPort.Number : null)
            ),
            (EntranceKind.Dns, "dns-udp", Port(set, "DNSPort", 8600)),
        ];
        var found = new List<Entrance>();
        foreach (
            ListedService service in services.Where(service =>
                known.Contains(service.Name) || service.Servers.Count > 0
            )
        )
        {
            foreach (ListedPort port in service.Ports)
            {
                var fitting = offers.Where(offer => (offer.Kind == EntranceKind.Dns) == port.IsUdp).ToArray();
                found.AddRange(
                    fitting
                        .Where(offer => offer.Name == port.Name && known.Contains(service.Name))
                        .Concat(fitting.Where(offer => offer.Port is not null && offer.Port == port.Target))
                        .Take(1)
                        .Select(offer => new Entrance(service, port, offer.Kind, offer.Port))
                );
            }
        }

        // The Services of this module and of the chart keep their ports for DNS if a user turns it off.
        found.RemoveAll(static entrance => entrance is { Kind: EntranceKind.Dns, Listening: null });
        return
        [
            .. found
                .OrderBy(static entrance => entrance.Kind == EntranceKind.Dns)
                .ThenBy(entrance => !known.Contains(entrance.Service.Name))
                .Take(Most),
        ];
    }

    /// <summary>Returns the name that DNS knows in each datacenter.</summary>
    public static string Question(PetSetObservation set) =>
        $"consul.service.{(Setting(set, "DNSDomain") ?? "consul").Trim('.')}";

    /// <summary>Returns whether ACLs can hide services from DNS. Only servers with ACLs hide their settings.</summary>
    public static bool HasAcls(PetSetObservation set) => Setting(set, "ACLsEnabled") != "false";

    private static string? Setting(PetSetObservation set, string name) =>
        set
            .Servers.Select(server => server.Settings.GetValueOrDefault(name))
            .FirstOrDefault(static value => value is not null);

    private static int? Port(PetSetObservation set, string setting, int? declared)
    {
        int? port = set.Servers.Select(server => server.Number(setting))
            .FirstOrDefault(static number => number is not null)
            ?? declared;
        return port > 0 ? port : null;
    }
}
