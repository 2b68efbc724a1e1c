using System.Reflection;
using System.Runtime.InteropServices;
using System.Runtime.Loader;

namespace ConsulPets.Loading;

/// <summary>
/// Loads the engine and its libraries apart from other modules, which can use other versions of the same libraries.
/// Assemblies that are not in the folder come from PowerShell's context: those of the runtime, and ConsulPets.Model,
/// which both sides use.
/// </summary>
internal sealed class EngineLoadContext(string folder) : AssemblyLoadContext("ConsulPets")
{
    // The first folder has assemblies with native code for this system, if the build created them (Module.targets).
    private readonly string[] folders = [Path.Combine(folder, GetPlatformName()), folder];

    /// <summary>Loads an assembly of the module, or returns null if the module does not contain it.</summary>
    public Assembly? Find(string? name)
    {
        string? path = folders.Select(candidate => Path.Combine(candidate, $"{name}.dll")).FirstOrDefault(File.Exists);
        return path is null ? null : LoadFromAssemblyPath(path);
    }

    protected override Assembly? Load(AssemblyName assemblyName) => Find(assemblyName.Name);

    // linux-x64, osx-arm64, win-x64. RuntimeInformation.RuntimeIdentifier can name a Linux distribution instead.
    private static string GetPlatformName()
    {
        string processor = RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant();
        if (OperatingSystem.IsWindows())
        {
            return $"win-{processor}";
        }

        return OperatingSystem.IsMacOS() ? $"osx-{processor}" : $"linux-{processor}";
    }
}
