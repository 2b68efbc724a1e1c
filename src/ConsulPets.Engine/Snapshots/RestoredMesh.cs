using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Mesh;
using ConsulPets.Engine.Stale;
using ConsulPets.Mesh;
using ConsulPets.Snapshots;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Finds out who loses access in a restore of all data. A failed request leaves out a line, and never fails the
/// restore.
/// </summary>
internal sealed class RestoredMesh(ClusterConnection cluster, PetSetObservation set)
{
    private const string UnknownEffectNote =
        "The effect on a service mesh is unknown. After the restore, Test-ConsulPetSet -Deep shows it.";

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(1);

    private string[]? unreadablePodNotes;

    /// <summary>Returns the notes for the plan.</summary>
    public Task<IReadOnlyList<string>> PlanAsync(RestoreRequest request, CancellationToken cancellationToken) =>
        ReadWithTimeoutAsync(timeoutToken => ReadPlanAsync(request, timeoutToken), cancellationToken);

    /// <summary>Returns the lines for the result.</summary>
    /// <param name="restoredSet">The set after the restore.</param>
    public Task<IReadOnlyList<string>> DescribeResultAsync(
        PetSetObservation restoredSet,
        CancellationToken cancellationToken
    ) => ReadWithTimeoutAsync(timeoutToken => ReadResultAsync(restoredSet, timeoutToken), cancellationToken);

    private static async Task<IReadOnlyList<string>> ReadWithTimeoutAsync(
        Func<CancellationToken, Task<IReadOnlyList<string>>> read,
        CancellationToken cancellationToken
    )
    {
        var notes = await TolerantRead.RunWithTimeoutAsync<IReadOnlyList<string>>(
            async timeoutToken => await read(timeoutToken),
            ReadTimeout,
            cancellationToken
        );
        return notes.TryGet(out IReadOnlyList<string>? lines, out _) ? lines : [UnknownEffectNote];
    }

    private string[] GetNotesWithoutPods(MeshView view)
    {
        bool hasFailedRead = view.UnreadParts.Any(static read => read.Failure is { IsDenied: false });
        return set.Workload.IsFromChart && hasFailedRead ? [UnknownEffectNote] : [];
    }

    private async Task<IReadOnlyList<string>> ReadPlanAsync(RestoreRequest request, CancellationToken cancellationToken)
    {
        MeshView currentMesh = await new MeshReader(cluster, set).ReadAsync(cancellationToken);

        string? keptToken = await cluster.ReadOptionalAsync(
            timeoutToken => new TokenKeeper(cluster, set.Workload).FindKeptTokenAsync(set, timeoutToken),
            cancellationToken
        );

        // A set of this module gets its token back from its configuration.
        bool keepsAccess = set.Workload.IsCreatedByModule || keptToken is not null;
        string? token = keepsAccess
            ? null
            : await cluster.ReadOptionalAsync(
                timeoutToken => cluster.Agent(set).FindTokenSecretAsync(timeoutToken),
                cancellationToken
            );
        if (currentMesh.Pods.Count == 0 && token is null)
        {
            return GetNotesWithoutPods(currentMesh);
        }

        DateTimeOffset? snapshotTime = request.Snapshot.Time;
        var savedMesh = new SavedMesh(token, snapshotTime);
        bool isRead =
            request.Snapshot.Checksum is not null && await savedMesh.ReadAsync(request.Path, cancellationToken);
        DateTimeOffset? creationTime = set.Workload.Created;
        bool isOlderThanSet =
            snapshotTime is not null && creationTime is not null && snapshotTime.Value < creationTime.Value;
        bool snapshotLacksToken = isRead ? !savedMesh.HasToken : isOlderThanSet;
        bool losesToken = token is not null && snapshotLacksToken;
        string[] notes = losesToken ? [MeshRestoreRules.DescribeLostToken(isRead)] : [];
        if (currentMesh.Pods.Count == 0)
        {
            return [.. notes, .. GetNotesWithoutPods(currentMesh)];
        }

        MeshView predictedMesh;
        if (isRead)
        {
            var brokenLogins = await AuthMethods.FindBrokenAsync(
                cluster,
                currentMesh,
                savedMesh.Methods,
                cancellationToken
            );
            predictedMesh = currentMesh with
            {
                Tokens = savedMesh.Tokens,
                RegisteredPods = [.. savedMesh.RegisteredPods],
                Entries = savedMesh.Entries,
                BrokenAuthMethods = brokenLogins,
            };
        }
        else
        {
            predictedMesh = MeshRestoreRules.Predict(currentMesh, snapshotTime);
        }
        unreadablePodNotes = [.. MeshRestoreRules.DescribeUnreadablePods(currentMesh, predictedMesh)];
        return [.. notes, .. MeshRestoreRules.DescribePlan(predictedMesh), .. unreadablePodNotes];
    }

    private async Task<IReadOnlyList<string>> ReadResultAsync(
        PetSetObservation restoredSet,
        CancellationToken cancellationToken
    )
    {
        MeshView view = await new MeshReader(cluster, restoredSet) { FollowsRestore = true }.ReadAsync(
            cancellationToken
        );
        if (view.Pods.Count == 0)
        {
            return GetNotesWithoutPods(view);
        }

        return
        [
            .. MeshRestoreRules.DescribeResult(MeshFaults.Evaluate(view), set.Workload),
            .. unreadablePodNotes ?? MeshRestoreRules.DescribeUnreadablePods(view, view),
        ];
    }

    /// <summary>What a snapshot has for the mesh.</summary>
    /// <param name="token">The secret to look for.</param>
    /// <param name="snapshotTime">The time of the snapshot. No token in it is younger.</param>
    private sealed class SavedMesh(string? token, DateTimeOffset? snapshotTime)
    {
        public bool HasToken { get; private set; }

        public List<LoginToken> Tokens { get; } = [];

        public HashSet<NamedPod> RegisteredPods { get; } = [];

        public List<MeshEntry> Entries { get; } = [];

        public List<JsonElement> Methods { get; } = [];

        public async Task<bool> ReadAsync(string path, CancellationToken cancellationToken)
        {
            using FileStream file = SnapshotFile.Open(path);
            return (await SnapshotReader.ReadAsync(file, cancellationToken, onRecord: Add)).Problem is null;
        }

        private void Add(byte type, MessagePackReader reader)
        {
            switch (type)
            {
                case SnapshotRecordType.Token:
                    JsonElement tokenRecord = ReadFields(reader, "AccessorID", "SecretID", "Description");
                    HasToken |= tokenRecord.Text("SecretID") == token;
                    var entry = new AclToken(
                        tokenRecord.Text("AccessorID"),
                        tokenRecord.Text("Description"),
                        Local: true,
                        snapshotTime ?? DateTimeOffset.MaxValue
                    );
                    if (CatalogEntries.ParseLoginToken(entry, entry.CreateTime) is { } login)
                    {
                        Tokens.Add(login);
                    }
                    break;
                case SnapshotRecordType.Register:
                    JsonElement service = default;
                    reader.ReadFields(name => name == "Service" ? service = ReadFields(reader, "Meta") : null);
                    if (CatalogEntries.ParseInstance(service).Pod is { } pod)
                    {
                        RegisteredPods.Add(pod);
                    }
                    break;
                case SnapshotRecordType.ConfigEntry:
                    JsonObject json = SnapshotEntries.Decode(reader.ReadBytes(RecordFields.MaxEntryBytes));
                    if (ResourceKind.FindByEntryKind(json.GetString("Kind")) is { } kind)
                    {
                        Entries.Add(new MeshEntry(kind, EntryJson.Compact(json)));
                    }
                    break;
                case SnapshotRecordType.AuthMethod:
                    Methods.Add(ReadFields(reader, "Name", "Config"));
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        private static JsonElement ReadFields(MessagePackReader reader, params string[] names)
        {
            var fields = new JsonObject();
            reader.ReadFields(name =>
            {
                if (!names.Contains(name))
                {
                    return null;
                }

                fields[name] = reader.ReadJson() ?? new JsonObject();
                return fields;
            });
            return JsonSerializer.SerializeToElement(fields);
        }
    }
}
