using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <content>The comparison of every kind of data. It reads one list after another, so that neither a server nor this process holds a second copy.</content>
internal sealed partial class DataComparer
{
    /// <summary>Compares all data of the healthy servers, once. A difference counts also if a later list cannot be read.</summary>
    public async Task<DataSurvey> SurveyAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        ObservedPod[] pods = Healthy(set);
        var survey = new DataSurvey { Comparison = new() { Compared = [.. pods.Select(static pod => pod.Name)] } };
        if (pods.Length < 2)
        {
            return survey;
        }

        ReadAhead.End();
        long started = cluster.Clock.GetTimestamp();
        var reading = new DataReading(cluster, set, pods) { LongestCatchUp = LongestFailure, FewestReadings = 3 };
        try
        {
            if (await reading.CanBeFilteredAsync(cancellationToken))
            {
                throw new ConsulPetsException(ErrorId.ConsulResultsFiltered, $"{Unverifiable}.", "Use -Token to specify a management token.", pods[0].Name);
            }

            await reading.CatchUpAsync(cancellationToken);
            ServerStore[] stores = await Task.WhenAll(reading.Agents.Select(agent => agent.StoreAsync(cancellationToken)));
            survey = survey with { SnapshotIndexes = pods.Zip(stores).ToDictionary(static one => one.First.Name, static one => one.Second.SnapshotIndex) };
            Version? oldest = set.Consul!.Members.Where(static member => member.IsServer).Min(static member => ConsulBuild.Parse(member.Build)?.Number);
            foreach (DataList list in DataKinds.All(stores, oldest))
            {
                survey = await AddAsync(survey, reading, list, cancellationToken);
            }

            foreach (KeyRange range in await KeyRangesAsync(reading, cancellationToken))
            {
                survey = await AddAsync(survey, reading, DataKinds.Keys(range), cancellationToken);
            }

            double seconds = cluster.Clock.GetElapsedTime(started).TotalSeconds;
            cluster.OnDetail?.Invoke(FormattableString.Invariant($"compared {survey.Items} items of {pods.Length} servers in {seconds:0.00} seconds"));
            return survey;
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            return survey with { Failure = PetSetObserver.FailureOf(exception) };
        }
    }

    private async Task<DataSurvey> AddAsync(DataSurvey survey, DataReading reading, DataList list, CancellationToken cancellationToken)
    {
        try
        {
            (IReadOnlyList<DataGap> gaps, ServerData[] copies) = await reading.CompareAsync([list], cancellationToken);
            int items = copies.Max(static copy => copy.Items.Keys.Count(static item => item.Kind != DataItem.VirtualAddress));
            return survey with { Comparison = survey.Comparison with { Gaps = [.. survey.Comparison.Gaps, .. gaps] }, Items = survey.Items + items };
        }
        catch (ConsulPetsException exception) when (list.IsOptional && exception.ErrorId == ErrorId.ConsulPermissionDenied)
        {
            cluster.OnDetail?.Invoke(exception.Message);
            return survey with { Omitted = [.. survey.Omitted, $"The {list.Content} were not compared, because that needs {list.Permission}."] };
        }
    }

    // Consul Enterprise lists the names of only one namespace at a time.
    private static async Task<IReadOnlyList<KeyRange>> KeyRangesAsync(DataReading reading, CancellationToken cancellationToken)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (ConsulClient agent in reading.HasNamespaces ? [] : reading.Agents)
        {
            await agent.OwnListAsync(DataKinds.KeyNames, inAllNamespaces: false, json => names.Add(Text(json.Span)), cancellationToken);
        }

        return KeyRange.Covering(names);

        static string Text(ReadOnlySpan<byte> json)
        {
            var reader = new Utf8JsonReader(json);
            reader.Read();
            return reader.GetString()!;
        }
    }
}
