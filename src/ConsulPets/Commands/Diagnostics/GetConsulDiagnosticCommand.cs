using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Services;
using ConsulPets.Hosting;
using ConsulPets.Stale;

namespace ConsulPets.Commands;

/// <summary>Returns one page of facts about a pet set as Markdown, without secrets.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulDiagnostic")]
[OutputType(typeof(string))]
public sealed class GetConsulDiagnosticCommand : OnePetSetCmdlet
{
    [Parameter]
    [ArgumentCompleter(typeof(PodCompleter))]
    [ValidateNotNullOrEmpty]
    public string? Pod { get; set; }

    protected override async Task ProcessAsync()
    {
        Resolver.CheckInput(PetSet);
        ClusterConnection cluster = WithProgress(await OpenAsync(), "Reading the facts about Consul");
        var store = new EvidenceStore(cluster, defaultTimeout: null, StopToken);
        DiagnosticTarget target = await FindTargetAsync(store);
        NamedPod? pod = Pod is null ? null : new ServiceArgument(Pod, "-Pod").ParsePod(target.Servers.Namespace);

        var filter = new SecretFilter();
        filter.AddSecret(Resolver.FindToken() ?? string.Empty);
        var summary = new DiagnosticSummary(store, target, filter);
        await summary.ReadAsync();
        IReadOnlyList<Fact> applicationFacts = pod is null
            ? []
            : await new ApplicationSummary(store, target, summary).ReadAsync(pod);
        await WriteAsync(summary.Render(applicationFacts));
    }

    private async Task<DiagnosticTarget> FindTargetAsync(EvidenceStore store)
    {
        ClusterConnection cluster = store.Cluster;
        try
        {
            ObservedWorkload set = await Resolver.FindOnePetSetAsync(cluster, PetSet);
            return await DiagnosticTarget.FromPetSetAsync(store, set);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId == ErrorId.PetSetNotFound && PetSet is not { IsPath: true })
        {
            PetSetReference? reference = Resolver.DefaultToSession(PetSet);
            string namespaceName = Resolver.ResolveNamespace(cluster, reference);
            string? name = reference?.Name;
            DiagnosticTarget? target = await DiagnosticTarget.FindUnmanagedAsync(store, namespaceName, name)
                ?? await new ReleaseFinder(store, namespaceName).FindAsync(name);
            if (target is not null)
            {
                return target;
            }

            throw;
        }
    }
}
