using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Describes workloads with their Pods, and custom resources.</summary>
internal sealed class WorkloadFacts(DiagnosticTarget target, DateTimeOffset now)
{
    public IEnumerable<Fact> Describe(InstalledWorkload workload)
    {
        var status = new ObjectStatus(workload.Id.Kind, workload.Json);
        string notes = string.Join(", ", FindNotes(workload).Union(status.Reasons).Except([string.Empty]));
        string name = LogFacts.NameWorkload(workload.Id, target.Servers.Namespace);
        string subject = notes.Length == 0 ? name : $"{name} ({notes})";
        PodFacts[] pods = [.. workload.Pods.Select(static pod => pod.Facts)];
        IEnumerable<Fact> podFacts = PodFacts.Describe(PageSection.Workloads, subject, pods);
        if (workload.Json.Template().ValueKind != JsonValueKind.Object)
        {
            return podFacts;
        }

        PodFacts template = ReadTemplate(workload);
        if (pods.Length == 0)
        {
            return PodFacts.Describe(PageSection.Workloads, subject, [template]);
        }

        JsonElement counts = workload.Json.Find("status") ?? default;
        int updatedPods = counts.Count("updatedReplicas") + counts.Count("updatedNumberScheduled");
        int countedPods = counts.Count("replicas") + counts.Count("currentNumberScheduled");
        if (updatedPods >= countedPods)
        {
            return podFacts;
        }

        // Only Pods have a state and the claims of a StatefulSet, and they omit finished init containers.
        PodFacts usual = PodFacts.Group(pods)[0][0];
        string[] initContainers =
        [
            .. workload.Json.PodSpec().Items("initContainers").Select(static container => container.Text("name")),
        ];
        string heading = $"{name}: the template, which {updatedPods} of {countedPods} Pods have, differs in";
        IEnumerable<Fact> differences = template
            .FindDifferences(usual)
            .Where(static value => value.Name is not ("state" or "volumes with claims"))
            .Where(value => !value.Name.Split(' ').Intersect(initContainers).Any())
            .Select(static value => $"{value.Name}: {value.Text}")
            .DefaultIfEmpty("nothing that this page shows")
            .Select(text => new Fact(PageSection.Workloads, heading, text, FactPriority.High));
        return podFacts.Concat(differences);
    }

    public Fact Describe(MeshResource resource)
    {
        string state = resource.IsDeleting ? "terminating" : resource.Reason ?? "no result";
        string name = $"{resource.Kind.Name} {resource.Namespace}/{resource.Name}";
        string text = $"{name} ({Fact.FormatAge(now - resource.Since)}): {state}";
        return new Fact(PageSection.Resources, null, text, FactPriority.High);
    }

    public Fact DescribeUnusedClaim(JsonElement claim)
    {
        string size = claim.Text("spec", "resources", "requests", "storage");
        string age = Fact.FormatAge(now - (claim.Created() ?? now));
        string text = $"No Pod uses the claim {claim.Name()}: {claim.Text("status", "phase")} {size} age={age}";
        return new Fact(PageSection.Objects, null, text, FactPriority.High);
    }

    private PodFacts ReadTemplate(InstalledWorkload workload)
    {
        JsonElement json = workload.Json.Template();
        InstalledPod pod =
            workload.Id == target.Servers
                ? target.ReadServer(json, now)
                : InstalledPod.FromOther(json, new ComponentDetector(target.Workload), now);
        PodFact[] values = [.. pod.Facts.Values.Where(static value => value.Name != "state")];
        return new PodFacts("no Pod was found, and this is the template", values) { IsFaulty = true };
    }

    private static IEnumerable<string> FindNotes(InstalledWorkload workload)
    {
        JsonElement json = workload.Json;
        long? desired = json.Number("spec", "replicas") ?? json.Number("status", "desiredNumberScheduled");
        if (desired is not null && desired != workload.Pods.Count)
        {
            yield return $"{workload.Pods.Count} of {desired} Pods";
        }

        if (json.Number("spec", "updateStrategy", "rollingUpdate", "partition") is > 0 and long partition)
        {
            yield return $"partition={partition}";
        }
    }
}
