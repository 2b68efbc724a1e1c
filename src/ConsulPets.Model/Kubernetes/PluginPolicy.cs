namespace ConsulPets.Kubernetes;

/// <summary>
/// Which credential plugins a kuberc file allows, by the rules of kubectl (client-go, plugin/pkg/client/auth/exec).
/// </summary>
/// <param name="Name">The value of <c>credentialPluginPolicy</c>. Empty if it is not set.</param>
/// <param name="Allowlist">The commands in <c>credentialPluginAllowlist</c>. Null if it is not set.</param>
internal sealed record PluginPolicy(string Name, IReadOnlyList<string>? Allowlist)
{
    public bool HasAllowlist => Name == "Allowlist";

    /// <summary>Returns why kubectl rejects the policy. Null if the policy is valid.</summary>
    public string? FindProblem()
    {
        if (Name is not ("" or "AllowAll" or "DenyAll" or "Allowlist"))
        {
            return $"credentialPluginPolicy is '{Name}', but must be AllowAll, DenyAll, or Allowlist";
        }

        if (!HasAllowlist)
        {
            return Allowlist is null ? null : "with a credentialPluginAllowlist, the policy must be Allowlist";
        }

        if (Allowlist is null or [])
        {
            return "credentialPluginAllowlist is missing or empty";
        }

        if (Allowlist.Contains(string.Empty))
        {
            return "an entry of credentialPluginAllowlist has no command";
        }

        return Allowlist.FirstOrDefault(static entry => !IsNormalized(entry)) is { } path
            ? $"the path '{path}' in credentialPluginAllowlist is not normalized"
            : null;
    }

    /// <summary>Returns whether a valid policy allows a plugin. As in kubectl, links are not followed.</summary>
    /// <param name="command">The name or the full path in the kubeconfig.</param>
    /// <param name="find">Returns the full path of the program that a name or a full path starts, or null.</param>
    public bool Allows(string command, Func<string, string?> find)
    {
        if (!HasAllowlist)
        {
            return Name != "DenyAll";
        }

        if (Allowlist!.Contains(command))
        {
            return true;
        }

        if (find(command) is not { } program)
        {
            return false;
        }

        string name = Path.GetFileName(program);
        return Allowlist!.Contains(program) || (Allowlist!.Contains(name) && find(name) == program);
    }

    // Returns whether Go's filepath.Clean keeps the path.
    private static bool IsNormalized(string path)
    {
        if (OperatingSystem.IsWindows() && path.Contains('/', StringComparison.Ordinal))
        {
            return false;
        }

        string root = Path.GetPathRoot(path) ?? string.Empty;
        string[] parts = path[root.Length..].Split(Path.DirectorySeparatorChar);

        // The root of a network share has no separator at its end.
        bool isShare = root.StartsWith(@"\\", StringComparison.Ordinal);
        return parts
            .Skip(isShare ? 1 : 0)
            .SkipWhile(part => part == ".." && root.Length == 0)
            .All(static part => part is not ("" or "." or ".."));
    }
}
