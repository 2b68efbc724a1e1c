using System.Buffers.Binary;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>An ACL token in a snapshot. It is not a record, so that no message can print its secret.</summary>
internal sealed class SavedToken
{
    public string Accessor { get; private set; } = string.Empty;

    public string Secret { get; private set; } = string.Empty;

    public string Description { get; private set; } = string.Empty;

    public bool IsManagement { get; private set; }

    public DateTimeOffset? ExpirationTime { get; private set; }

    /// <returns>Null if the file is damaged.</returns>
    public static async Task<List<SavedToken>?> ReadAllAsync(string path, CancellationToken cancellationToken)
    {
        var tokens = new List<SavedToken>();
        using FileStream file = SnapshotFile.Open(path);
        SnapshotContent content = await SnapshotReader.ReadAsync(file, cancellationToken, onRecord: Add);
        return content.Problem is null ? tokens : null;

        void Add(byte type, MessagePackReader reader)
        {
            if (type != SnapshotRecordType.Token)
            {
                reader.Skip();
                return;
            }

            var token = new SavedToken();
            reader.ReadFields(field => token.ReadField(field, reader));
            tokens.Add(token);
        }
    }

    private SavedToken? ReadField(string field, MessagePackReader reader)
    {
        switch (field)
        {
            case "AccessorID":
                Accessor = reader.ReadText();
                return this;
            case "SecretID":
                Secret = reader.ReadText();
                return this;
            case "Description":
                Description = reader.ReadText();
                return this;
            case "ExpirationTime":
                ExpirationTime = ParseTime(reader.ReadBytes(limit: 16));
                return this;
            case "Policies":
                reader.ReadItems(() => reader.ReadFields(name => name == "ID" ? AddPolicy(reader.ReadText()) : null));
                return this;
            default:
                return null;
        }
    }

    private SavedToken AddPolicy(string id)
    {
        IsManagement |= id == AclPolicy.ManagementID;
        return this;
    }

    // Go's time.MarshalBinary writes a version, the seconds since the year 1, the nanoseconds, and the zone.
    private static DateTimeOffset? ParseTime(byte[] bytes)
    {
        const int MinLength = 15;
        long seconds = bytes.Length < MinLength ? 0 : BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(1));
        bool isValid = seconds > 0 && seconds < DateTimeOffset.MaxValue.Ticks / TimeSpan.TicksPerSecond;
        return isValid ? new DateTimeOffset(seconds * TimeSpan.TicksPerSecond, TimeSpan.Zero) : null;
    }
}
