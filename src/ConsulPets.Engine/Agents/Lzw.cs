namespace ConsulPets.Engine.Agents;

/// <summary>Reads the format of Go's <c>compress/lzw</c> with 8-bit literals and the lowest bit first.</summary>
internal static class Lzw
{
    private const int ClearCode = 256;
    private const int EndCode = 257;
    private const int FirstEntryCode = 258;
    private const int MinCodeWidth = 9;
    private const int MaxCodeWidth = 12;

    /// <exception cref="InvalidDataException">The data is damaged, or the result exceeds the limit.</exception>
    public static byte[] Decompress(byte[] data, int limit)
    {
        var output = new List<byte>();

        // Each code adds an entry to the table: its own output, and the first byte that follows.
        var entries = new List<(int Start, int Length)>();
        int width = MinCodeWidth;
        int bitPosition = 0;
        while (output.Count <= limit)
        {
            int code = ReadCode(data, ref bitPosition, width);
            if (code == EndCode)
            {
                return [.. output];
            }

            if (code == ClearCode)
            {
                entries.Clear();
                width = MinCodeWidth;
                continue;
            }

            int start = output.Count;
            Append(code, entries, output);
            entries.Add((start, output.Count - start + 1));
            if (EndCode + entries.Count >= 1 << width && width < MaxCodeWidth)
            {
                width++;
            }
        }

        throw new InvalidDataException("The data is too large.");
    }

    private static void Append(int code, List<(int Start, int Length)> entries, List<byte> output)
    {
        if (code < ClearCode)
        {
            output.Add((byte)code);
            return;
        }

        if (code - FirstEntryCode >= entries.Count)
        {
            throw new InvalidDataException("The data has an unknown code.");
        }

        (int start, int length) = entries[code - FirstEntryCode];
        for (int index = start; index < start + length; index++)
        {
            output.Add(output[index]);
        }
    }

    private static int ReadCode(byte[] data, ref int bitPosition, int width)
    {
        if (bitPosition + width > data.Length * 8)
        {
            throw new InvalidDataException("The data is incomplete.");
        }

        int code = 0;
        for (int bit = 0; bit < width; bit++, bitPosition++)
        {
            code |= ((data[bitPosition / 8] >> (bitPosition % 8)) & 1) << bit;
        }

        return code;
    }
}
