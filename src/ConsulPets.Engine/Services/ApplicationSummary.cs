using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Services;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Services;

/// <summary>Collects the facts about the Pod of an application for the page of Get-ConsulDiagnostic.</summary>
internal sealed class ApplicationSummary(EvidenceStore store, DiagnosticTarget target, DiagnosticSummary summary)
{
    private const string ConsulPart = "Registration, intentions, and ACL rules";
    private const string AnnotationPrefix = "consul.hashicorp.com/";

    private readonly List<Fact> facts = [];

    public async Task<IReadOnlyList<Fact>> ReadAsync(NamedPod id)
    {
        JsonElement? json = null;
        bool isRead = await store.TryPartAsync($"Pod {id.FullName}", async token =>
            json = await store.Cluster.Api.FindInListAsync(KubernetesResource.Pods, id.Namespace, id.Name, token)
        );
        if (json is null)
        {
            string text = $"The Pod {id.FullName} does not exist.";
            return isRead ? [new Fact(PageSection.Application, null, text, FactPriority.High)] : [];
        }

        var pod = InstalledPod.FromOther(json.Value, new ComponentDetector(target.Workload), store.Now);
        var servicesRead = store.ListPartAsync(KubernetesResource.Services, id.Namespace);
        var policiesRead = store.ListPartAsync(KubernetesResource.NetworkPolicies, id.Namespace);
        string warnings = $"type=Warning,involvedObject.uid={pod.State.Uid}";
        var eventsRead = store.ListPartAsync(KubernetesResource.Events, id.Namespace, fields: warnings);
        ComponentLog[] logs = await new ComponentLogReader(store).ReadAsync([pod]);
        IReadOnlyList<JsonElement> services = await servicesRead;
        new SecretLearner(store, summary.Filter).Learn(pod);

        AddPod(pod);
        Dictionary<string, string> labels = pod.Json.Labels();
        facts.AddRange(
            services
                .Where(service => NetworkFacts.Selects(service, labels))
                .Select(service => NetworkFacts.DescribeService(service, [pod]) with { Priority = FactPriority.High })
        );
        facts.AddRange(
            (await policiesRead)
                .Where(policy => NetworkFacts.GetPodSelector(policy).Matches(labels))
                .Select(NetworkFacts.DescribePolicy)
        );
        facts.AddRange(EventFacts.Describe(await eventsRead, [pod], store.Now));
        facts.AddRange(LogFacts.Describe(logs, target.Servers, store.Now));
        if (target.IsPetSet)
        {
            // Both read lists that grow with the catalog, and a server gets one such request at a time.
            await TryPartAsync("Test-ConsulService", token => RunChecksAsync(id, token));
            await TryPartAsync(ConsulPart, token => ReadConsulAsync(pod, services, logs, token));
        }
        else
        {
            store.AddUnread(ConsulPart, "The servers are not a pet set.");
        }

        return facts;
    }

    private void AddPod(InstalledPod pod)
    {
        string subject = $"Pod in {pod.State.Namespace}";
        facts.AddRange(PodFacts.Describe(PageSection.Application, subject, [pod.Facts with { IsFaulty = true }]));
        IEnumerable<string> annotations =
            from annotation in pod.Json.Annotations()
            where annotation.Key.StartsWith(AnnotationPrefix, StringComparison.Ordinal)
            let name = annotation.Key[AnnotationPrefix.Length..]
            where name != "original-pod"
            select $"{name}={SecretFilter.HideAnnotation(annotation.Key, annotation.Value)}";
        foreach (string line in Fact.Wrap(annotations))
        {
            facts.Add(new Fact(PageSection.Application, $"Annotations {AnnotationPrefix}*", line, FactPriority.High));
        }
    }

    private Task<bool> TryPartAsync(string part, Func<CancellationToken, Task> read) =>
        store.TryPartAsync(part, read, DiagnosticSummary.CheckTimeout);

    private async Task RunChecksAsync(NamedPod pod, CancellationToken token)
    {
        var checks = await new ServiceChecker(store.Cluster, target.Workload, token).RunAsync(null, pod, null);
        facts.AddRange(FindingFacts.Describe($"Test-ConsulService -Pod {pod.FullName}", checks));
    }

    private async Task ReadConsulAsync(
        InstalledPod pod,
        IReadOnlyList<JsonElement> services,
        ComponentLog[] logs,
        CancellationToken token
    )
    {
        if (summary.Set is not { Consul: not null } set)
        {
            throw new IOException(summary.Set?.ConsulRefusal?.Message ?? "No server responds.");
        }

        using var serviceReads = new ServiceReads(store.Cluster, set, token);
        ServicePod servicePod = new ServicePodReader(set).Read(pod.Json, services);
        var catalog = new CatalogFactReader(store, serviceReads, servicePod);
        facts.AddRange(await catalog.ReadAsync());
        if ((await serviceReads.Settings).IfRead() is not { HasAcls: false })
        {
            var rules = new AclFactReader(store, serviceReads, [.. logs, .. summary.Logs]);
            foreach (ServicePod holder in catalog.GatewayPods.Prepend(servicePod))
            {
                facts.AddRange(await rules.ReadAsync(holder));
            }
        }
    }
}
