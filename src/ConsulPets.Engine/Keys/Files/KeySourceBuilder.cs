using System.Text;
using ConsulPets.Keys;
using static System.FormattableString;

namespace ConsulPets.Engine.Keys;

/// <summary>Collects the keys of a folder or a file, and checks their names and their total size.</summary>
internal sealed class KeySourceBuilder(string path, string prefix, CancellationToken cancellationToken)
{
    private readonly Dictionary<string, KeyEdit> keys = [];
    private readonly Dictionary<string, int> lines = [];
    private readonly List<string> emptyFolders = [];
    private readonly KeyMemory memory = new();

    public KeySource Build() => new(path, prefix, keys) { EmptyFolders = emptyFolders };

    /// <param name="relativeName">The name, with a final slash.</param>
    public void AddEmptyFolder(string relativeName) => emptyFolders.Add(prefix + relativeName);

    /// <summary>Counts something that is not a key, but takes memory or time, such as a folder.</summary>
    public void Reserve(string name, long bytes = 0)
    {
        cancellationToken.ThrowIfCancellationRequested();
        memory.Reserve(name, bytes);
    }

    public void AddFile(string relativeName, byte[] content)
    {
        var key = new KeyEdit(prefix + relativeName, content);
        Reserve(key.Name, content.Length);
        keys.Add(key.Name, key);
    }

    public void AddSetting(string relativeName, string value, int line)
    {
        // The consul command also ignores a leading slash.
        string name = (prefix + relativeName).TrimStart('/');
        Add(new KeyEdit(name, Encoding.UTF8.GetBytes(value)), line);
    }

    /// <summary>Adds a key of an export, whose name already has the prefix.</summary>
    public void AddExported(KeyEdit key, int line)
    {
        if (!key.Name.StartsWith(prefix, StringComparison.Ordinal))
        {
            throw CreateError(
                line,
                $"the key '{key.ToEntry(null)}' is outside the prefix '{prefix}'",
                "Correct or omit -Prefix. The names in an export are complete, so -Prefix does not move the keys."
            );
        }

        Add(key with { CanBeRenamed = key.Name.Contains('\uFFFD') }, line);
    }

    /// <summary>Returns the name of an entry in a mapping or a list.</summary>
    /// <param name="parent">The name of the mapping or the list. Null for the whole file.</param>
    public string GetChildName(string? parent, string entry, int line)
    {
        CheckName(entry, line);
        return parent is null ? entry : $"{parent}/{entry}";
    }

    /// <param name="line">Null if the problem has no line.</param>
    public ConsulPetsException CreateError(long? line, string problem, string action)
    {
        string position = line is null ? path : Invariant($"{path}, line {line}");
        return new ConsulPetsException(ErrorId.KeySourceInvalid, $"{position}: {problem}.", action, path);
    }

    public ConsulPetsException CreateRepeatedError(string name, int line, int firstLine) =>
        CreateError(
            line,
            Invariant($"the key '{new KeyEntry(name, [])}' is used twice, first in line {firstLine}"),
            "Remove or rename one of the two entries."
        );

    private void Add(KeyEdit key, int line)
    {
        CheckName(key.Name, line);
        Reserve(key.Name, key.Value!.Length);
        if (!lines.TryAdd(key.Name, line))
        {
            throw CreateRepeatedError(key.Name, line, lines[key.Name]);
        }

        keys.Add(key.Name, key);
    }

    private void CheckName(string name, int line)
    {
        string? problem = name switch
        {
            "" => "a name is empty",
            { Length: > KeyEntry.MaxNameLength } => Invariant(
                $"a name has more than {KeyEntry.MaxNameLength:N0} characters"
            ),
            _ => null,
        };
        if (problem is not null)
        {
            throw CreateError(line, problem, "Correct the name, or remove the entry.");
        }
    }
}
