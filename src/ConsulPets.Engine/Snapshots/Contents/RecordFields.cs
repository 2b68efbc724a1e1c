using System.Text;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>The names in a record, and a fingerprint of its content. It keeps no value and no secret (hashicorp/consul, agent/structs).</summary>
internal sealed class RecordFields
{
    private const int LongestName = 4 * 1024 * 1024;
    private const int LargestEntry = 8 * 1024 * 1024;

    private readonly Dictionary<string, string> texts = [];

    public ulong Fingerprint { get; private set; }

    /// <summary>The service or the check in a record of the catalog. Null for a node.</summary>
    public (string Field, RecordFields Fields)? Registered { get; private set; }

    /// <summary>The sources of a config entry with intentions.</summary>
    public List<RecordFields> Sources { get; } = [];

    public string Scope => (Or("Partition"), Or("Namespace")) is var (partition, space) and not ("default", "default") ? $"{partition}/{space}" : string.Empty;

    public string this[string field] => texts.GetValueOrDefault(field, string.Empty);

    /// <param name="withContent">Whether to compute the fingerprint, which takes time.</param>
    public static RecordFields Read(byte type, PackedReader reader, bool withContent)
    {
        var record = new RecordFields();
        if (type != SnapshotRecordType.ConfigEntry)
        {
            return record.ReadMap(reader, withContent, isCatalog: type == SnapshotRecordType.Register);
        }

        // The value is encoded twice: the kind, and a request with the entry. An entry of the kind proxy-defaults is encoded a third time.
        var request = new PackedReader(new MemoryStream(reader.Bytes(LargestEntry)), 4096, CancellationToken.None);
        string kind = request.Text();
        request.Fields(field => field == "Entry" ? record.ReadMap(request.Unwrapped(LargestEntry), withContent, hasSources: true) : null);
        record.texts["Kind"] = kind;
        return record;
    }

    private RecordFields ReadMap(PackedReader reader, bool withContent, bool isCatalog = false, bool hasSources = false)
    {
        reader.Fields(field =>
        {
            switch (field)
            {
                case "Service" or "Check" when isCatalog:
                    RecordFields part = new RecordFields().ReadMap(reader, withContent);
                    Registered = part.texts.Count > 0 ? (field, part) : Registered;
                    return this;
                case "Sources" when hasSources:
                    return reader.Items(() => Sources.Add(new RecordFields().ReadMap(reader, withContent)));
                case "Key" or "Name" or "Node" or "Service" or "ServiceName" or "AccessorID" or "AuthMethod" or "Description":
                case "SourceName" or "DestinationName" or "Peer" or "Partition" or "Namespace":
                    string text = texts[field] = Encoding.UTF8.GetString(reader.Bytes(LongestName));

                    // An older version of Consul has no field for the default scope.
                    Fingerprint += withContent && text != "default" ? PackedReader.OfField(PackedReader.OfText(field), PackedReader.OfText(text)) : 0;
                    return this;

                // These change without a change of the content, for example with a lock or a repeated write.
                case "CreateIndex"
                or "ModifyIndex"
                or "LockIndex"
                or "Session"
                or "Hash"
                or "Status"
                or "UpdatedAt"
                or "LegacyUpdateTime":
                    return null;
                default:
                    Fingerprint += withContent ? PackedReader.OfField(PackedReader.OfText(field), reader.Fingerprint()) : 0;
                    return withContent ? this : null;
            }
        });
        return this;
    }

    private string Or(string field) => this[field] is [_, ..] text ? text : "default";
}
