using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace ConsulPets.Cluster.Tests;

/// <summary>Creates intact snapshots with records that the servers of a test cannot write.</summary>
internal static class CraftedSnapshot
{
    /// <param name="state">The header and the records, in MessagePack.</param>
    public static byte[] Create(byte[] state)
    {
        byte[] meta = Encoding.UTF8.GetBytes(
            $$"""{"Version":1,"ID":"2-55-1798222962997","Index":55,"Term":2,"Size":{{state.Length}}}"""
        );
        string sums =
            $"{Convert.ToHexString(SHA256.HashData(meta))}  meta.json\n"
            + $"{Convert.ToHexString(SHA256.HashData(state))}  state.bin\n";
        using var file = new MemoryStream();
        using (var tar = new TarWriter(new GZipStream(file, CompressionMode.Compress)))
        {
            foreach (
                (string name, byte[] content) in new[]
                {
                    ("meta.json", meta),
                    ("state.bin", state),
                    ("SHA256SUMS", Encoding.UTF8.GetBytes(sums)),
                }
            )
            {
                tar.WriteEntry(
                    new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content) }
                );
            }
        }

        return file.ToArray();
    }

    /// <summary>Returns a snapshot file with more records.</summary>
    public static byte[] Extend(string path, byte[] records)
    {
        using var tar = new TarReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        using var state = new MemoryStream();
        while (tar.GetNextEntry() is { } entry)
        {
            entry.DataStream!.CopyTo(entry.Name == "state.bin" ? state : Stream.Null);
        }

        return Create([.. state.ToArray(), .. records]);
    }

    /// <summary>Returns a map in MessagePack, with up to 15 fields.</summary>
    public static byte[] Map(params (string Name, byte[] Value)[] fields) =>
        [(byte)(0x80 + fields.Length), .. fields.SelectMany(static field => Text(field.Name).Concat(field.Value))];

    /// <summary>Returns a text in MessagePack, with up to 255 ASCII characters.</summary>
    public static byte[] Text(string text) => [0xDA, 0, (byte)text.Length, .. Encoding.ASCII.GetBytes(text)];
}
