using System.Text.Json.Nodes;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>Reads the content of config entries and intentions from a snapshot. It can contain secrets.</summary>
internal static class SnapshotEntries
{
    /// <summary>
    /// Returns the entries that results of a comparison name. The intentions of Consul 1.8 become entries too.
    /// </summary>
    public static async Task<(SnapshotContent Content, SavedEntries Entries)> ReadAsync(
        Stream file,
        IEnumerable<ConsulSnapshotChange> changes,
        KeyScope scope,
        CancellationToken cancellationToken
    )
    {
        var requestedItems = changes.Select(static change => (change.Kind, change.Name)).ToHashSet();
        List<SavedEntry> entries = [];
        List<JsonObject> legacyIntentions = [];
        MeshAccess access = MeshAccess.Empty;
        file.Position = 0;
        SnapshotContent content = await SnapshotReader.ReadAsync(file, cancellationToken, onRecord: ReadRecord);

        // During an upgrade, a snapshot can have an intention in both forms.
        var destinations = entries
            .Where(static entry => entry.Kind == IntentionJson.Kind)
            .Select(static entry => entry.Name)
            .ToHashSet();
        IEnumerable<JsonObject> selectedRecords = legacyIntentions.Where(record =>
            requestedItems.Contains((SnapshotItem.Intention, GetIntentionName(record)))
        );
        foreach (JsonObject entry in IntentionJson.ToEntries(selectedRecords))
        {
            string destination = entry.GetString("Name");
            if (!destinations.Contains(destination))
            {
                HashSet<string> names = IntentionJson
                    .GetSources(entry)
                    .Select(source => IntentionJson.FormatName("", source.GetString("Name"), destination))
                    .ToHashSet();
                entries.Add(new SavedEntry(entry, names));
            }
        }
        access = access.With(
            IntentionJson
                .ToEntries(legacyIntentions)
                .Where(entry => !access.HasIntentions(MeshAccess.GetDestination(entry)))
        );
        return (content, new SavedEntries(entries, access));

        void ReadRecord(byte type, MessagePackReader reader)
        {
            if (type == SnapshotRecordType.ConfigEntry)
            {
                byte[] record = reader.ReadBytes(RecordFields.MaxEntryBytes);
                var fields = RecordFields.ParseEntry(record, withFingerprint: false);
                HashSet<string> selectedNames =
                [
                    .. from item in SnapshotItems.CreateComparisonItems(type, fields)
                    where item.KeyScope == scope && requestedItems.Contains((item.Kind, item.Name))
                    select item.Name,
                ];
                if (selectedNames.Count > 0)
                {
                    entries.Add(new SavedEntry(Decode(record), selectedNames));
                }
                if (MeshAccess.Kinds.Contains(fields["Kind"]))
                {
                    JsonObject entry = Decode(record);
                    if (IntentionJson.GetScope(entry).Partition == scope.Partition)
                    {
                        access = access.With(entry);
                    }
                }
            }
            else if (type != SnapshotRecordType.Intention)
            {
                reader.Skip();
            }
            else if (reader.ReadJson() is JsonObject record)
            {
                legacyIntentions.Add(record);
            }
        }

        static string GetIntentionName(JsonObject record) =>
            IntentionJson.FormatName("", record.GetString("SourceName"), record.GetString("DestinationName"));
    }

    /// <summary>Returns the config entry in a record, with its kind, which some kinds do not store.</summary>
    /// <exception cref="InvalidDataException">The entry is nested too deeply.</exception>
    public static JsonObject Decode(byte[] record)
    {
        JsonObject entry = [];
        string kind = ReadEntry(record, reader => entry = reader.ReadJson() as JsonObject ?? []);
        entry["Kind"] = kind;
        return entry;
    }

    /// <summary>Passes the entry in a record to a function that reads it, and returns its kind.</summary>
    public static string ReadEntry(byte[] record, Func<MessagePackReader, object> read)
    {
        // The value is encoded twice: the kind, and a request with the entry. An entry of the kind proxy-defaults is
        // encoded a third time.
        var request = new MessagePackReader(new MemoryStream(record), 4096, CancellationToken.None);
        string kind = request.ReadText();
        request.ReadFields(field => field == "Entry" ? read(request.Unwrap(record.Length)) : null);
        return kind;
    }
}
