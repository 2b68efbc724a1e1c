using System.Text;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Sorts any number of items with little memory: sorted runs wait in temporary files, which only the current user can
/// read.
/// </summary>
/// <param name="runBytes">About how much memory the items of one run can take.</param>
internal sealed class SortedItems(int runBytes = 8_000_000) : IDisposable
{
    private const int ItemBytes = 80;

    private readonly List<(FileStream File, int Count)> runs = [];
    private readonly List<SnapshotItem> items = [];
    private long bufferedBytes;

    public void Add(SnapshotItem item)
    {
        items.Add(item);
        bufferedBytes += ItemBytes + (2 * (item.Name.Length + item.Description.Length));
        if (bufferedBytes >= runBytes)
        {
            WriteRun();
        }
    }

    /// <summary>Returns the items in their order. Call it once, after the last one was added.</summary>
    public IEnumerable<SnapshotItem> Read(CancellationToken cancellationToken)
    {
        items.Sort(SnapshotItem.Compare);
        var mergeQueue = new PriorityQueue<IEnumerator<SnapshotItem>, SnapshotItem>(
            Comparer<SnapshotItem>.Create(SnapshotItem.Compare)
        );
        foreach (IEnumerable<SnapshotItem> run in runs.Select(static run => ReadRun(run.File, run.Count)).Append(items))
        {
            Advance(run.GetEnumerator());
        }

        while (mergeQueue.TryDequeue(out IEnumerator<SnapshotItem>? run, out SnapshotItem item))
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return item;
            Advance(run);
        }

        void Advance(IEnumerator<SnapshotItem> run)
        {
            if (run.MoveNext())
            {
                mergeQueue.Enqueue(run, run.Current);
            }
        }
    }

    public void Dispose() => runs.ForEach(static run => run.File.Dispose());

    private void WriteRun()
    {
        items.Sort(SnapshotItem.Compare);
        FileStream file = TemporaryPath.CreateStream();
        runs.Add((file, items.Count));
        using var writer = new BinaryWriter(file, Encoding.UTF8, leaveOpen: true);
        foreach (SnapshotItem item in items)
        {
            writer.Write(item.Kind);
            writer.Write(item.Name);
            writer.Write(item.Size);
            writer.Write(item.Fingerprint);
            writer.Write(item.Scope);
            writer.Write(item.Description);
        }

        items.Clear();
        bufferedBytes = 0;
    }

    private static IEnumerable<SnapshotItem> ReadRun(FileStream file, int count)
    {
        file.Position = 0;
        using var reader = new BinaryReader(file, Encoding.UTF8, leaveOpen: true);
        for (int index = 0; index < count; index++)
        {
            yield return new SnapshotItem(
                reader.ReadString(),
                reader.ReadString(),
                reader.ReadInt64(),
                reader.ReadUInt64(),
                reader.ReadString(),
                reader.ReadString()
            );
        }
    }
}
