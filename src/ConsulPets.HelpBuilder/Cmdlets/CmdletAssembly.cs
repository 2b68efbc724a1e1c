using System.Reflection;
using System.Runtime.InteropServices;

namespace ConsulPets.HelpBuilder.Cmdlets;

/// <summary>
/// Reads cmdlets from the metadata of an assembly, so the build runs no code of the module and needs no PowerShell.
/// </summary>
internal static class CmdletAssembly
{
    public static IReadOnlyList<CmdletDeclaration> Read(string assemblyPath, IReadOnlyList<string> references)
    {
        string fullPath = Path.GetFullPath(assemblyPath);
        using var context = new MetadataLoadContext(
            new PathAssemblyResolver([
                fullPath,
                .. references.SelectMany(ListAssemblyFiles),
                .. ListAssemblyFiles(Path.GetDirectoryName(fullPath)!),
                .. ListAssemblyFiles(RuntimeEnvironment.GetRuntimeDirectory()),
            ])
        );
        return
        [
            .. context
                .LoadFromAssemblyPath(fullPath)
                .GetExportedTypes()
                .Select(CmdletReader.Read)
                .OfType<CmdletDeclaration>()
                .OrderBy(cmdlet => cmdlet.Name, StringComparer.Ordinal),
        ];
    }

    private static string[] ListAssemblyFiles(string reference) =>
        Directory.Exists(reference) ? Directory.GetFiles(reference, "*.dll") : [reference];
}
