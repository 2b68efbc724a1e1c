using System.Text.Json.Nodes;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// The names in a record, and a fingerprint of its content. It keeps no value and no secret (hashicorp/consul,
/// agent/structs).
/// </summary>
internal sealed class RecordFields
{
    public const int MaxEntryBytes = 8 * 1024 * 1024;

    private const int MaxNameBytes = 4 * 1024 * 1024;

    private readonly Dictionary<string, string> texts = [];

    public ulong Fingerprint { get; private set; }

    /// <summary>The service or the check in a record of the catalog. Null for a node.</summary>
    public (string Field, RecordFields Fields)? Registration { get; private set; }

    /// <summary>The sources of a config entry with intentions.</summary>
    public List<RecordFields> Sources { get; } = [];

    public string Scope
    {
        get
        {
            string partition = GetScopeField("Partition");
            string namespaceName = GetScopeField("Namespace");
            return partition == "default" && namespaceName == "default" ? string.Empty : $"{partition}/{namespaceName}";
        }
    }

    public string this[string field] => texts.GetValueOrDefault(field, string.Empty);

    /// <param name="withFingerprint">Whether to compute the fingerprint, which takes time.</param>
    public static RecordFields Read(byte type, MessagePackReader reader, bool withFingerprint) =>
        type == SnapshotRecordType.ConfigEntry
            ? ParseEntry(reader.ReadBytes(MaxEntryBytes), withFingerprint)
            : new RecordFields().ReadMap(
                reader,
                withFingerprint,
                isCatalog: type == SnapshotRecordType.Register,
                isIntention: type == SnapshotRecordType.Intention
            );

    public static RecordFields ParseEntry(byte[] bytes, bool withFingerprint)
    {
        var record = new RecordFields();
        record.texts["Kind"] = SnapshotEntries.ReadEntry(bytes, reader =>
            record.ReadMap(reader, withFingerprint, hasSources: true)
        );
        if (withFingerprint && record["Kind"] != IntentionJson.Kind)
        {
            try
            {
                // Some empty values of a config entry have an effect, such as a subset without a filter.
                JsonObject entry = EntryJson.WithoutComputedFields(SnapshotEntries.Decode(bytes));
                record.Fingerprint = MessagePackReader.HashText(EntryJson.Compact(entry).ToJsonString());
            }
            catch (InvalidDataException)
            {
                // An entry that is nested too deeply keeps the fingerprint of its fields.
            }
        }

        return record;
    }

    private RecordFields ReadMap(
        MessagePackReader reader,
        bool withFingerprint,
        bool isCatalog = false,
        bool hasSources = false,
        bool isIntention = false
    )
    {
        reader.ReadFields(field =>
        {
            switch (field)
            {
                case "Service" or "Check" when isCatalog:
                    RecordFields nestedFields = new RecordFields().ReadMap(reader, withFingerprint);
                    if (nestedFields.texts.Count > 0)
                    {
                        Registration = (field, nestedFields);
                    }
                    return this;
                case "Sources" when hasSources:
                    return reader.ReadItems(() =>
                        Sources.Add(new RecordFields().ReadMap(reader, withFingerprint, isIntention: true))
                    );
                case "Key"
                or "Name"
                or "Node"
                or "Service"
                or "ServiceName"
                or "AccessorID"
                or "AuthMethod"
                or "Description":
                case "SourceName" or "DestinationName" or "Peer" or "Partition" or "Namespace":
                    string text = StoredName.Decode(reader.ReadBytes(MaxNameBytes));
                    texts[field] = text;

                    // An older version of Consul has no field for the default scope.
                    if (withFingerprint && text != "default")
                    {
                        Fingerprint += MessagePackReader.HashField(
                            MessagePackReader.HashText(field),
                            MessagePackReader.HashText(text)
                        );
                    }
                    return this;

                // An intention that is created again gets a new ID and creation time.
                case "ID"
                or "CreatedAt"
                or "LegacyID"
                or "LegacyCreateTime" when isIntention:
                    return null;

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
                    if (!withFingerprint)
                    {
                        return null;
                    }

                    Fingerprint += MessagePackReader.HashField(
                        MessagePackReader.HashText(field),
                        reader.ReadFingerprint()
                    );
                    return this;
            }
        });
        return this;
    }

    private string GetScopeField(string field) => this[field] is [_, ..] text ? text : "default";
}
