using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Describes what the containers of Consul have printed.</summary>
internal static class LogFacts
{
    /// <param name="namespaceName">The namespace of the servers, which the page names only once.</param>
    public static string NameWorkload(WorkloadId id, string namespaceName) =>
        id.Namespace == namespaceName ? $"{id.Kind} {id.Name}" : $"{id.Kind} {id.Namespace}/{id.Name}";

    public static IEnumerable<Fact> Describe(IEnumerable<ComponentLog> logs, WorkloadId servers, DateTimeOffset now)
    {
        var facts = new List<Fact>();
        foreach (var group in logs.GroupBy(static log => (log.Pod.State.Owner, Container: log.Container.Text("name"))))
        {
            string workload = NameWorkload(group.Key.Owner, servers.Namespace);
            PodFacts[] agents = [.. group.Where(static log => log.Pod.IsAgent(log.Container)).Select(ReadBanner)];
            PodFacts[] banners =
            [
                .. agents.Where(static pod => pod.Values.Count > 0).DistinctBy(static pod => pod.Label),
            ];
            facts.AddRange(PodFacts.Describe(PageSection.Start, workload, banners));
            if (banners.Length == 0 && agents.Length > 0)
            {
                facts.Add(new Fact(PageSection.Start, null, $"{workload}: no log shows it", FactPriority.Normal));
            }

            ContainerLines[] contents = [.. group.Select(static log => log.Content)];
            contents = group.Key.Owner == servers ? OwnRequests.RemoveErrors(contents) : contents;
            foreach ((string line, FactPriority priority) in LogDigest.FindErrors(contents, now))
            {
                facts.Add(new Fact(PageSection.Logs, $"{workload}, container {group.Key.Container}", line, priority));
            }
        }

        return facts;
    }

    // Each agent prints its own name and address, which is no difference.
    private static PodFacts ReadBanner(ComponentLog log)
    {
        PodState pod = log.Pod.State;
        (string? Value, string Name)[] ownValues =
        [
            (pod.NodeAddress, "<node-IP>"),
            (pod.Address, "<Pod-IP>"),
            (pod.Name, "<Pod>"),
            (pod.Node, "<node>"),
        ];
        IEnumerable<PodFact> values = LogDigest
            .FindBanner(log.Content)
            .Select(value => value with { Text = string.Join(' ', value.Text.Split(' ').Select(Generalize)) });
        return new PodFacts(pod.Name, [.. values]) { IsFaulty = log.Pod.Facts.IsFaulty };

        string Generalize(string word) =>
            ownValues.FirstOrDefault(own => own.Value == word.Trim('\'', '[', ']')).Name ?? word;
    }
}
