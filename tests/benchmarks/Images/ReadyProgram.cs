using System.Runtime.InteropServices;
using ConsulPets.Benchmarks.Measuring;

namespace ConsulPets.Benchmarks.Images;

/// <summary>
/// Copies of this program in which a library is compiled to native code (ReadyToRun), as pwsh ships it.
/// </summary>
internal static class ReadyProgram
{
    private static readonly string Plain = AppContext.BaseDirectory;

    /// <summary>Creates a copy with a compiled library, and returns its folder.</summary>
    public static async Task<string> CopyAsync(string name, string library)
    {
        string target = Path.Combine(Settings.Scratch, name);
        foreach (string source in Directory.EnumerateFiles(Plain, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(target, Path.GetRelativePath(Plain, source));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(source, copy, overwrite: true);
        }

        string original = Library(library);
        await CompileAsync(original, Path.Combine(target, Path.GetRelativePath(Plain, original)));
        return target;
    }

    // Libraries that differ between operating systems are in runtimes/.
    private static string Library(string name)
    {
        string ofSystem = Path.Combine(
            Plain,
            "runtimes",
            OperatingSystem.IsWindows() ? "win" : "unix",
            "lib",
            "net10.0",
            name
        );
        return File.Exists(ofSystem) ? ofSystem : Path.Combine(Plain, name);
    }

    private static Task<ChildResult> CompileAsync(string source, string target) =>
        ChildProcess.RunAsync(
            Settings.Crossgen2,
            [
                source,
                "-o",
                target,
                "-O",
                "-r",
                Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "*.dll"),
                "-r",
                Path.Combine(Plain, "*.dll"),
            ]
        );
}
