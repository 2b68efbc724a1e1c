using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Leftovers;
using ConsulPets.Engine.Mesh;
using ConsulPets.Leftovers;
using ConsulPets.Mesh;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Finds out who loses access in a restore of all data. A failed request leaves out a line, and never fails the
/// restore.
/// </summary>
internal sealed class RestoredMesh(ClusterConnection cluster, PetSetObservation set)
{
    private const string Unknown =
        "The effect on a service mesh is unknown. After the restore, Test-ConsulPetSet -Deep shows it.";

    private static readonly TimeSpan LongestDelay = TimeSpan.FromMinutes(1);

    private string[]? unlisted;

    /// <summary>Returns the notes for the plan.</summary>
    public Task<IReadOnlyList<string>> PlanAsync(RestoreRequest request, CancellationToken cancellationToken) =>
        WithLimitAsync(timeoutToken => ReadPlanAsync(request, timeoutToken), cancellationToken);

    /// <summary>Returns the lines for the result.</summary>
    /// <param name="restored">The set after the restore.</param>
    public Task<IReadOnlyList<string>> ResultAsync(PetSetObservation restored, CancellationToken cancellationToken) =>
        WithLimitAsync(timeoutToken => ReadResultAsync(restored, timeoutToken), cancellationToken);

    private static async Task<IReadOnlyList<string>> WithLimitAsync(
        Func<CancellationToken, Task<IReadOnlyList<string>>> read,
        CancellationToken cancellationToken
    ) =>
        (
            await ClusterConnection.ReadAsync<IReadOnlyList<string>>(
                async timeoutToken => await read(timeoutToken),
                LongestDelay,
                cancellationToken
            )
        ).Value
        ?? [Unknown];

    private string[] WithoutPods(MeshView view) =>
        set.Workload.IsOfChart && view.Unread.Any(static one => one.Failure is { IsDenied: false }) ? [Unknown] : [];

    private async Task<IReadOnlyList<string>> ReadPlanAsync(RestoreRequest request, CancellationToken cancellationToken)
    {
        MeshView now = await new MeshReader(cluster, set).ReadAsync(cancellationToken);

        // A set of this module gets its token back from its configuration.
        string? token = set.Workload.IsOurs
            ? null
            : await cluster.ReadOptionalAsync(
                timeoutToken => cluster.Agent(set).OwnSecretAsync(timeoutToken),
                cancellationToken
            );
        if (now.Pods.Count == 0 && token is null)
        {
            return WithoutPods(now);
        }

        DateTimeOffset? time = request.Snapshot.Time;
        var saved = new SavedMesh(token, time);
        bool isRead = request.Snapshot.Checksum is not null && await saved.ReadAsync(request.Path, cancellationToken);
        bool losesToken = token is not null && (isRead ? !saved.HasToken : time < set.Workload.Created);
        string[] notes = losesToken ? [MeshRestoreRules.LostToken(isRead)] : [];
        if (now.Pods.Count == 0)
        {
            return [.. notes, .. WithoutPods(now)];
        }

        MeshView after = isRead
            ? now with
            {
                Tokens = saved.Tokens,
                Registered = [.. saved.Registered],
                Entries = saved.Entries,
                BrokenLogins = await AuthMethods.BrokenAsync(cluster, now, saved.Methods, cancellationToken),
            }
            : MeshRestoreRules.Predict(now, time);
        unlisted = [.. MeshRestoreRules.Unlisted(now, after)];
        return [.. notes, .. MeshRestoreRules.Plan(after), .. unlisted];
    }

    private async Task<IReadOnlyList<string>> ReadResultAsync(
        PetSetObservation restored,
        CancellationToken cancellationToken
    )
    {
        MeshView view = await new MeshReader(cluster, restored) { FollowsRestore = true }.ReadAsync(cancellationToken);
        return view.Pods.Count == 0
            ? WithoutPods(view)
            :
            [
                .. MeshRestoreRules.Result(MeshFaults.Of(view), set.Workload),
                .. unlisted ?? MeshRestoreRules.Unlisted(view, view),
            ];
    }

    /// <summary>What a snapshot has for the mesh.</summary>
    /// <param name="token">The secret to look for.</param>
    /// <param name="time">The time of the snapshot. No token in it is younger.</param>
    private sealed class SavedMesh(string? token, DateTimeOffset? time)
    {
        public bool HasToken { get; private set; }

        public List<LoginToken> Tokens { get; } = [];

        public HashSet<NamedPod> Registered { get; } = [];

        public List<MeshEntry> Entries { get; } = [];

        public List<JsonElement> Methods { get; } = [];

        public async Task<bool> ReadAsync(string path, CancellationToken cancellationToken)
        {
            using FileStream file = SnapshotFile.Open(path);
            return (await SnapshotReader.ReadAsync(file, cancellationToken, onRecord: Add)).Problem is null;
        }

        private void Add(byte type, PackedReader reader)
        {
            switch (type)
            {
                case SnapshotRecordType.Token:
                    JsonElement saved = Fields(reader, "AccessorID", "SecretID", "Description");
                    HasToken |= saved.Text("SecretID") == token;
                    var entry = new TokenEntry(
                        saved.Text("AccessorID"),
                        saved.Text("Description"),
                        Local: true,
                        time ?? DateTimeOffset.MaxValue
                    );
                    Tokens.AddRange(CatalogEntries.Login(entry, entry.CreateTime) is { } login ? [login] : []);
                    break;
                case SnapshotRecordType.Register:
                    JsonElement service = default;
                    reader.Fields(name => name == "Service" ? service = Fields(reader, "Meta") : null);
                    Registered.UnionWith(CatalogEntries.Instance(service).Pod is { } pod ? [pod] : []);
                    break;
                case SnapshotRecordType.ConfigEntry:
                    JsonObject json = SnapshotEntries.Decode(reader.Bytes(RecordFields.LargestEntry));
                    Entries.AddRange(
                        ResourceKind.OfEntry(json.Text("Kind")) is { } kind
                            ? [new MeshEntry(kind, EntryJson.Compact(json))]
                            : []
                    );
                    break;
                case SnapshotRecordType.AuthMethod:
                    Methods.Add(Fields(reader, "Name", "Config"));
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        private static JsonElement Fields(PackedReader reader, params string[] names)
        {
            var fields = new JsonObject();
            reader.Fields(name => names.Contains(name) ? fields[name] = reader.Json() ?? new JsonObject() : null);
            return JsonSerializer.SerializeToElement(fields);
        }
    }
}
