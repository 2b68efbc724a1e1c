using ConsulPets.Snapshots;

namespace ConsulPets.Keys;

/// <summary>A key that differs between a folder or a file, and Consul.</summary>
/// <param name="Edit">The write or the deletion that removes the difference.</param>
/// <param name="CurrentSize">The size of the value in Consul. Null if the key does not exist there.</param>
internal sealed record KeyDifference(ConsulKeyChange Change, KeyEdit Edit, int? CurrentSize = null)
{
    /// <summary>Whether a client holds the key as a lock.</summary>
    public bool IsLocked { get; init; }

    /// <summary>The result of <see cref="KeyLines.Compare"/>. Empty unless the user has asked for it.</summary>
    public IReadOnlyList<string> Lines { get; init; } = [];
}

/// <summary>Decides what an import writes and deletes.</summary>
internal static class KeyImportRules
{
    /// <summary>Returns the prefix as a folder, so that 'shop' never selects 'shopping/'. Empty for null.</summary>
    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static string ParsePrefix(string? text)
    {
        if (text is null)
        {
            return string.Empty;
        }

        string folder = text.EndsWith('/') ? text : $"{text}/";
        string prefix = folder.StartsWith('/') ? folder[1..] : folder;

        // An empty variable turns "$team/" into "/", and "apps/$team/" into "apps//".
        bool hasEmptyPart = prefix.Length == 0 || folder.Contains("//", StringComparison.Ordinal);
        string? problem = prefix switch
        {
            _ when hasEmptyPart => "an empty part",
            _ when prefix.Contains('*') => "a wildcard",
            [.., '\\' or ' ', '/'] => "a backslash or a space at its end",
            _ => null,
        };
        if (problem is not null)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"The prefix '{new KeyEntry(text, [])}' has {problem}.",
                "Specify the name of a folder of keys, for example: -Prefix shop/",
                text
            );
        }

        return prefix;
    }

    /// <summary>Returns whether an import skips a file or a folder with this name.</summary>
    public static bool IsSkipped(string fileName) => fileName.StartsWith('.');

    /// <summary>Refuses to prune if a mistake would delete all keys, or all keys of the prefix.</summary>
    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static void RequireCanPrune(KeySource source)
    {
        if (source.Prefix.Length == 0)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                "-Prune needs -Prefix, which limits the keys that it can delete. Nothing was changed.",
                "Specify the folder of keys that the import owns, for example: -Prefix shop/",
                source.Path
            );
        }

        if (source.Keys.Count == 0)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"'{source.Path}' has no keys, so an import with -Prune refuses to delete all keys of "
                    + $"'{source.Prefix}'.",
                "Check the path. To delete all of these keys, pipe them from Get-ConsulKey to Remove-ConsulKey.",
                source.Path
            );
        }
    }

    /// <summary>Refuses to prune below an empty folder. In a checkout of Git, that is a missing submodule.</summary>
    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static void RequireFilledFolders(KeySource source, IEnumerable<KeyDifference> differences)
    {
        HashSet<string> emptyFolders = [.. source.EmptyFolders];
        foreach (KeyDifference deletion in differences.Where(static key => key.Change == ConsulKeyChange.Removed))
        {
            // The key of the folder itself has no content that could be missing.
            string name = deletion.Edit.Name;
            IEnumerable<string> folders = Enumerable
                .Range(1, name.Length - 1)
                .Where(end => name[end - 1] == '/')
                .Select(end => name[..end]);
            if (folders.FirstOrDefault(emptyFolders.Contains) is { } folder)
            {
                throw new ConsulPetsException(
                    ErrorId.InvalidArgument,
                    $"The folder for '{new KeyEntry(folder, [])}' is empty, so an import with -Prune refuses to "
                        + "delete the keys below it.",
                    "If it is a submodule of Git, check it out. To delete these keys, remove the folder.",
                    source.Path
                );
            }
        }
    }

    /// <summary>Returns why an import refuses a key, as far as its name, its size, and its lock show.</summary>
    public static KeyState? FindRefusal(KeyDifference difference, long maxValueBytes)
    {
        KeyState state = difference.Edit.Compare(null, isOwnSet: false, force: false, maxValueBytes);
        return state switch
        {
            KeyState.TooLarge or KeyState.Unsupported => state,
            KeyState.Misnamed when difference.Change == ConsulKeyChange.Added => state,
            _ => difference.IsLocked ? KeyState.Locked : null,
        };
    }

    /// <summary>Returns whether a name is so unusual that only Consul knows whether its version accepts it.</summary>
    public static bool CanBeRejected(string name) =>
        name.StartsWith('/')
        || name.Contains("..", StringComparison.Ordinal)
        || name.Contains('%')
        || LikelyKeyName.Find(name) != name;

    /// <summary>Returns what an import with -Prune does with a key of the prefix. Null if the key stays.</summary>
    /// <param name="location">Where the key was read.</param>
    public static KeyDifference? Compare(KeySource source, KeyEntry currentKey, DataLocation location)
    {
        int size = currentKey.Value.Length;
        if (source.Keys.TryGetValue(currentKey.Name, out KeyEdit? edit))
        {
            bool isEqual = edit.ToEntry(currentKey).HasContentOf(currentKey);
            var change = new KeyDifference(ConsulKeyChange.Changed, edit, size) { IsLocked = currentKey.IsLocked };
            return isEqual ? null : change;
        }

        string relativeName = currentKey.Name[source.Prefix.Length..];
        if (currentKey.IsLocked || relativeName.Split('/').Any(IsSkipped))
        {
            return null;
        }

        // The index keeps a key that a client locks after this read, also with -Force.
        var deletion = new KeyEdit(currentKey.Name) { LastRead = (location, currentKey.Index) };
        return new KeyDifference(ConsulKeyChange.Removed, deletion, size);
    }

    /// <summary>Returns whether an import refuses to put a key back without -Force.</summary>
    /// <param name="state">What the import that replaces the key does with it.</param>
    public static bool NeedsForceToUndo(KeyState state, KeyEntry? currentKey) =>
        state switch
        {
            KeyState.Changed => currentKey!.IsLocked,
            KeyState.Unwanted => currentKey!.Name.Contains('\uFFFD'),
            _ => false,
        };

    /// <summary>Returns the command that imports a copy. It names the cluster, as the default can change.</summary>
    public static string FormatUndo(string copyPath, DataLocation target, bool needsForce)
    {
        var scope = new CommandScope(target.Namespace, target.Context, target.KubeConfig);
        return scope.FormatCommand(
            $"Import-ConsulKey {copyPath}{target.PetSet:-PetSet}{target.Address:-Address}{needsForce:-Force}"
        );
    }

    /// <summary>Returns the edits in the order in which a failure does the least harm.</summary>
    /// <remarks>
    /// Deletions come last. The largest value comes first, because a token without agent:read learns the servers' limit
    /// only from a failed write.
    /// </remarks>
    public static IEnumerable<KeyEdit> OrderEdits(IEnumerable<KeyDifference> differences)
    {
        ILookup<bool, KeyEdit> editsByDeletion = differences.ToLookup(
            static difference => difference.Change == ConsulKeyChange.Removed,
            static difference => difference.Edit
        );
        IEnumerable<KeyEdit> writes = editsByDeletion[false].OrderByDescending(GetExcessBytes);
        return writes.Concat(editsByDeletion[true]);

        static int GetExcessBytes(KeyEdit edit) => Math.Max(0, edit.Value!.Length - KeyEntry.MaxTransactionBytes);
    }
}
