using ConsulPets.Diagnostics;
using ConsulPets.Engine.Mesh;
using ConsulPets.Mesh;
using ConsulPets.Operations;
using static ConsulPets.Diagnostics.SetEvidence;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>The table of what the checks of a set read after its cause, because it costs time or needs Pods.</summary>
internal sealed class TrialReaders(EvidenceStore store, PetSetObservation set)
{
    private readonly ClusterConnection cluster = store.Cluster;

    public void AddEntries() =>
        store.AddComposite(Entries, token => DataSurveyor.SurveyEntriesAsync(cluster, set, token), ReadCost.Large);

    public void AddColdStart() => store.AddComposite(ColdStart, ProbeColdStartAsync, ReadCost.Pods);

    public void AddDeep()
    {
        AddColdStart();

        // Beside a large read, a server could answer this Pod too late.
        store.AddComposite(Applications, new ApplicationProbe(store, set).RunAsync, ReadCost.Large);
        store.AddComposite(Data, token => new DataSurveyor(cluster, set).SurveyAsync(token), ReadCost.Large);
        store.AddComposite(Discovery, token => new DiscoveryReader(cluster, set).ReadAsync(token), ReadCost.Large);
        store.AddComposite(SetEvidence.Mesh, FindMeshFaultsAsync, ReadCost.Large);
        store.AddComposite(LastWritten, _ => new LastWriteReader(store, set).ReadAsync(), ReadCost.Large);
        store.AddComposite(WriteProbes, token => new WriteProbe(cluster, set).RunAsync(token), ReadCost.Test);
        store.AddComposite(Signing, ProbeSigningAsync, ReadCost.Test);
    }

    private Task<MeshFaults> FindMeshFaultsAsync(CancellationToken cancellationToken) =>
        new MeshChecker(cluster).FindFaultsAsync(set, cancellationToken);

    private async Task<SigningTrial?> ProbeSigningAsync(CancellationToken cancellationToken) =>
        await new SigningProbe(cluster, set).RunAsync(await store.ReadAsync(MeshCA), cancellationToken);

    private async Task<ObservedStart> ProbeColdStartAsync(CancellationToken cancellationToken)
    {
        ReadAhead.DiscardPrefetchedResponses();
        TemplateSources template = await SetReaders.ReadSourcesAsync(store, set, cancellationToken);
        ObservedStart start = StartReader.Read(set, template);
        var probe = new ColdStartProbe(store, set, template.Workload);
        try
        {
            return start with { Trial = await probe.RunAsync(start) };
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesRequestFailed)
        {
            // A webhook that is down blocks these Pods too, and the check 'Components' can explain why.
            var failedCheck = new ImageCheck(null, exception.Message, IsConclusive: false);
            return start with { Trial = new StartDryRun { Consul = failedCheck } };
        }
    }
}
