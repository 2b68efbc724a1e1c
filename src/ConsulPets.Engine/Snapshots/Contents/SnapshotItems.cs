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
        (long position, long reported) = (0, Stopwatch.GetTimestamp());
        onProgress(0);
        SnapshotContent content = await SnapshotReader.ReadAsync(file, cancellationToken, onRecord: Read);
        return content.Problem is not { } problem
            ? content
            : throw RestoreRules.Invalid($"Cannot read '{name}': {problem}.").ToException(name);

        // As in "consul snapshot inspect", the first record includes the header.
        void Read(byte type, PackedReader reader)
        {
            RecordFields record = RecordFields.Read(type, reader, withContent: forComparing);
            (long size, position) = (reader.Position - position, reader.Position);
            if (forComparing)
            {
                foreach (SnapshotItem item in Compared(type, record))
                {
                    add(item);
                }
            }
            else
            {
                (string kind, string group) = GroupOf(type, record);
                add(new(kind, group, size));
            }

            if (Stopwatch.GetElapsedTime(reported) >= ReportInterval)
            {
                reported = Stopwatch.GetTimestamp();
                onProgress((int)(100 * file.Position / file.Length));
            }
        }
    }

    private static (string Kind, string Name) GroupOf(byte type, RecordFields record) =>
        (type, record.Registered) switch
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
            _ => (SnapshotRecordType.NameOf(type), string.Empty),
        };

    public static IEnumerable<SnapshotItem> Compared(byte type, RecordFields record)
    {
        return (type, record.Registered) switch
        {
            (SnapshotRecordType.Key, _) => [Item(SnapshotItem.Key, record["Key"], record)],
            (SnapshotRecordType.Register, ("Service", var service)) =>
            [
                Item("Service", service["Service"], service) with
                {
                    Fingerprint = PackedReader.OfField(PackedReader.OfText(record["Node"]), service.Fingerprint),
                },
            ],
            (SnapshotRecordType.ConfigEntry, _) when record["Kind"] == IntentionJson.Kind => record.Sources.Select(
                source =>
                    Item(
                        SnapshotItem.Intention,
                        IntentionJson.NameOf(source["Peer"], source["Name"], record["Name"]),
                        record
                    ) with
                    {
                        Fingerprint = record.Fingerprint + source.Fingerprint,
                    }
            ),
            (SnapshotRecordType.ConfigEntry, _) =>
            [
                Item(SnapshotItem.ConfigEntry, $"{record["Kind"]}/{record["Name"]}".TrimEnd('/'), record) with
                {
                    Fingerprint = record.Sources.Aggregate(record.Fingerprint, static (sum, source) =>
                        sum + source.Fingerprint
                    ),
                },
            ],
            (SnapshotRecordType.Intention, _) =>
            [
                Item(
                    SnapshotItem.Intention,
                    IntentionJson.NameOf("", record["SourceName"], record["DestinationName"]),
                    record
                ),
            ],
            (SnapshotRecordType.Policy, _) => [Item("Policy", record["Name"], record)],
            (SnapshotRecordType.Role, _) => [Item("Role", record["Name"], record)],
            (SnapshotRecordType.Token, _) =>
            [
                Item("Token", record["AccessorID"], record) with
                {
                    Description = record["Description"],
                },
            ],
            _ => [],
        };

        static SnapshotItem Item(string kind, string name, RecordFields fields) =>
            new(kind, name, 0, fields.Fingerprint, fields.Scope);
    }
}
