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
            string destination = entry.Text("Name");
            if (!destinations.Contains(destination))
            {
                HashSet<string> names = IntentionJson
                    .Sources(entry)
                    .Select(source => IntentionJson.NameOf("", source.Text("Name"), destination))
                    .ToHashSet();
                entries.Add(new SavedEntry(entry, names));
            }
        }
        access = access.With(
            IntentionJson
                .ToEntries(legacyIntentions)
                .Where(entry => !access.HasIntentions(MeshAccess.DestinationOf(entry)))
        );
        return (content, new SavedEntries(entries, access));

        void ReadRecord(byte type, PackedReader reader)
        {
            if (type == SnapshotRecordType.ConfigEntry)
            {
                byte[] record = reader.Bytes(RecordFields.LargestEntry);
                var fields = RecordFields.OfEntry(record, withContent: false);
                HashSet<string> selectedNames =
                [
                    .. from item in SnapshotItems.Compared(type, fields)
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
                    if (IntentionJson.ScopeOf(entry).Partition == scope.Partition)
                    {
                        access = access.With(entry);
                    }
                }
            }
            else if (type != SnapshotRecordType.Intention)
            {
                reader.Skip();
            }
            else if (reader.Json() is JsonObject record)
            {
                legacyIntentions.Add(record);
            }
        }

        static string GetIntentionName(JsonObject record) =>
            IntentionJson.NameOf("", record.Text("SourceName"), record.Text("DestinationName"));
    }

    /// <summary>Returns the config entry in a record, with its kind, which some kinds do not store.</summary>
    /// <exception cref="InvalidDataException">The entry is nested too deeply.</exception>
    public static JsonObject Decode(byte[] record)
    {
        JsonObject entry = [];
        string kind = Open(record, reader => entry = reader.Json() as JsonObject ?? []);
        entry["Kind"] = kind;
        return entry;
    }

    /// <summary>Passes the entry in a record to a function that reads it, and returns its kind.</summary>
    public static string Open(byte[] record, Func<PackedReader, object> read)
    {
        // The value is encoded twice: the kind, and a request with the entry. An entry of the kind proxy-defaults is
        // encoded a third time.
        var request = new PackedReader(new MemoryStream(record), 4096, CancellationToken.None);
        string kind = request.Text();
        request.Fields(field => field == "Entry" ? read(request.Unwrapped(record.Length)) : null);
        return kind;
    }
}
