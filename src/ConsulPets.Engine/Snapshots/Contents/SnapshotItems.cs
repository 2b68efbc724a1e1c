using System.Diagnostics;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Turns the records of a snapshot into items: for measuring, with the name of their group, and for comparing, with
/// their own name.
/// </summary>
internal static class SnapshotItems
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(500);

    /// <param name="name">The file or the backup, for messages.</param>
    /// <param name="onProgress">Receives the percentage that has been read.</param>
    /// <exception cref="ConsulPetsException">SnapshotUnreadable, SnapshotInvalid.</exception>
    public static async Task<SnapshotContent> ReadAsync(
        string path,
        string name,
        bool forComparing,
        Action<SnapshotItem> add,
        Action<int> onProgress,
        CancellationToken cancellationToken
    )
    {
        using FileStream file = SnapshotFile.Open(path);
        long position = 0;
        long lastReportTime = Stopwatch.GetTimestamp();
        onProgress(0);
        SnapshotContent content = await SnapshotReader.ReadAsync(file, cancellationToken, onRecord: ReadRecord);
        if (content.Problem is { } problem)
        {
            throw RestoreRules.RefuseInvalidFile($"Cannot read '{name}': {problem}.").ToException(name);
        }

        return content;

        // As in "consul snapshot inspect", the first record includes the header.
        void ReadRecord(byte type, MessagePackReader reader)
        {
            RecordFields record = RecordFields.Read(type, reader, withFingerprint: forComparing);
            long size = reader.Position - position;
            position = reader.Position;
            if (forComparing)
            {
                foreach (SnapshotItem item in CreateComparisonItems(type, record))
                {
                    add(item);
                }
            }
            else
            {
                (string kind, string group) = GetGroup(type, record);
                add(new SnapshotItem(kind, group, size));
            }

            if (Stopwatch.GetElapsedTime(lastReportTime) >= ReportInterval)
            {
                lastReportTime = Stopwatch.GetTimestamp();
                onProgress((int)(100 * file.Position / file.Length));
            }
        }
    }

    private static (string Kind, string Name) GetGroup(byte type, RecordFields record) =>
        (type, record.Registration) switch
        {
            (SnapshotRecordType.Key, _) => (SnapshotItem.Key, record["Key"]),
            (SnapshotRecordType.Register, ("Service", var service)) => ("Service", service["Service"]),
            (SnapshotRecordType.Register, ("Check", var check)) => (
                "Check",
                check["ServiceName"] is [_, ..] service ? service : "(nodes)"
            ),
            (SnapshotRecordType.Register, _) => ("Node", string.Empty),
            (SnapshotRecordType.Token, _) => (
                "Token",
                record["AuthMethod"] is [_, ..] method ? method : "(no auth method)"
            ),
            (SnapshotRecordType.ConfigEntry, _) => (SnapshotItem.ConfigEntry, record["Kind"]),
            (SnapshotRecordType.Policy, _) => ("Policy", string.Empty),
            (SnapshotRecordType.Role, _) => ("Role", string.Empty),
            _ => (SnapshotRecordType.GetName(type), string.Empty),
        };

    public static IEnumerable<SnapshotItem> CreateComparisonItems(byte type, RecordFields record)
    {
        switch (type)
        {
            case SnapshotRecordType.Key:
                return [CreateItem(SnapshotItem.Key, record["Key"], record)];
            case SnapshotRecordType.Register when record.Registration is ("Service", var service):
                ulong fingerprint = MessagePackReader.HashField(
                    MessagePackReader.HashText(record["Node"]),
                    service.Fingerprint
                );
                return [CreateItem("Service", service["Service"], service) with { Fingerprint = fingerprint }];
            case SnapshotRecordType.ConfigEntry when record["Kind"] == IntentionJson.Kind:
                return record.Sources.Select(source => CreateIntentionItem(record, source));
            case SnapshotRecordType.ConfigEntry:
                return [CreateEntryItem(record)];
            case SnapshotRecordType.Intention:
                string name = IntentionJson.FormatName("", record["SourceName"], record["DestinationName"]);
                return [CreateItem(SnapshotItem.Intention, name, record)];
            case SnapshotRecordType.Policy:
                return [CreateItem("Policy", record["Name"], record)];
            case SnapshotRecordType.Role:
                return [CreateItem("Role", record["Name"], record)];
            case SnapshotRecordType.Token:
                return [CreateItem("Token", record["AccessorID"], record) with { Description = record["Description"] }];
            default:
                return [];
        }
    }

    private static SnapshotItem CreateIntentionItem(RecordFields entry, RecordFields source)
    {
        string name = IntentionJson.FormatName(source["Peer"], source["Name"], entry["Name"]);
        ulong fingerprint = entry.Fingerprint + source.Fingerprint;
        return CreateItem(SnapshotItem.Intention, name, entry) with { Fingerprint = fingerprint };
    }

    private static SnapshotItem CreateEntryItem(RecordFields entry)
    {
        string name = $"{entry["Kind"]}/{entry["Name"]}".TrimEnd('/');
        ulong fingerprint = entry.Fingerprint;
        foreach (RecordFields source in entry.Sources)
        {
            fingerprint += source.Fingerprint;
        }

        return CreateItem(SnapshotItem.ConfigEntry, name, entry) with
        {
            Fingerprint = fingerprint,
        };
    }

    private static SnapshotItem CreateItem(string kind, string name, RecordFields fields) =>
        new(kind, name, 0, fields.Fingerprint, fields.Scope);
}
