namespace ConsulPets.Keys;

/// <summary>Limits the memory for the input of a command, which holds all keys until it has checked them.</summary>
internal sealed class KeyMemory
{
    // The objects for one key, beside its name and its value.
    private const int BytesPerKey = 500;

    private static readonly long MaxBytes = Math.Min(1L << 30, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2);

    private long bytes;

    /// <summary>Counts a key, a file, or a folder.</summary>
    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public void Reserve(string name, long contentBytes)
    {
        bytes += BytesPerKey + (name.Length * sizeof(char)) + contentBytes;
        if (bytes > MaxBytes)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                FormattableString.Invariant(
                    $"The keys need more than {MaxBytes >> 20} MiB of memory. Nothing was changed."
                ),
                "Split the input, for example by prefix, and run the command for each part.",
                new KeyEntry(name, []).ToString()
            );
        }
    }
}
