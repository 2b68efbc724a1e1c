using ConsulPets.Keys;

namespace ConsulPets.Engine.Keys;

/// <summary>Reads each file below a folder as a key.</summary>
/// <param name="root">The path of the folder, in which no part is a link.</param>
internal sealed class KeyFolderReader(string root, KeySourceBuilder keys, Action<string> onVerbose)
{
    // Links to folders can multiply a few files. Real folders need no such limit, because the disk holds each entry.
    private const int MaxLinkedFolders = 1000;

    private readonly Stack<string> openFolders = [];
    private int linkedFolderCount;

    public void Read() => ReadFolder(root, string.Empty);

    private void ReadFolder(string folder, string namePrefix)
    {
        keys.Reserve(namePrefix);
        openFolders.Push(folder);
        bool isEmpty = true;
        foreach (FileSystemInfo entry in new DirectoryInfo(folder).EnumerateFileSystemInfos())
        {
            isEmpty = false;
            string name = namePrefix + entry.Name;
            if (KeyImportRules.IsSkipped(entry.Name))
            {
                onVerbose($"skipped, because its name starts with a dot: {name}");
                continue;
            }

            string path = entry.LinkTarget is null ? entry.FullName : FollowLink(entry.FullName, name);
            if (Directory.Exists(path))
            {
                ReadFolder(path, $"{name}/");
            }
            else
            {
                keys.AddFile(name, ReadFile(path, name));
            }
        }

        openFolders.Pop();
        if (isEmpty)
        {
            keys.AddEmptyFolder(namePrefix);
        }
    }

    private byte[] ReadFile(string path, string name)
    {
        FileKinds.RequireRegularFile(path);
        if (new FileInfo(path).Length > UserFile.MaxLength)
        {
            throw keys.CreateError(
                line: null,
                $"the file '{name}' is larger than the limit of {UserFile.MaxLength >> 20} MiB",
                "Move the file out of the folder."
            );
        }

        return UserFile.Read(path);
    }

    private string FollowLink(string link, string name)
    {
        string target = FileKinds.GetRealPath(link);
        string relativePath = Path.GetRelativePath(root, target);
        bool isOutside = Path.IsPathRooted(relativePath) || relativePath.Split(Path.DirectorySeparatorChar)[0] == "..";
        if (isOutside)
        {
            throw CreateLinkError($"the link '{name}' leaves the folder");
        }

        if (!Path.Exists(target))
        {
            throw CreateLinkError($"the target of the link '{name}' does not exist");
        }

        if (openFolders.Contains(target))
        {
            throw CreateLinkError($"the link '{name}' leads to a folder that contains this link");
        }

        if (Directory.Exists(target) && ++linkedFolderCount > MaxLinkedFolders)
        {
            throw CreateLinkError($"links lead to folders more than {MaxLinkedFolders} times");
        }

        return target;
    }

    private ConsulPetsException CreateLinkError(string problem) =>
        keys.CreateError(line: null, problem, "Remove the link, or replace it with a copy of its target.");
}
