using System.Runtime.InteropServices;
using ConsulPets.Benchmarks.Measuring;

namespace ConsulPets.Benchmarks.Images;

/// <summary>
/// Copies of this program in which a library is compiled to native code (ReadyToRun), as pwsh ships it.
/// </summary>
internal static class ReadyToRunProgram
{
    private static readonly string ProgramFolder = AppContext.BaseDirectory;

    /// <summary>Creates a copy with a compiled library, and returns its folder.</summary>
    public static async Task<string> CopyAsync(string name, string library)
    {
        string target = Path.Combine(Settings.TempFolder, name);
        foreach (string source in Directory.EnumerateFiles(ProgramFolder, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(target, Path.GetRelativePath(ProgramFolder, source));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(source, copy, overwrite: true);
        }

        string original = GetLibraryPath(library);
        await CompileAsync(original, Path.Combine(target, Path.GetRelativePath(ProgramFolder, original)));
        return target;
    }

    // Libraries that differ between operating systems are in runtimes/.
    private static string GetLibraryPath(string name)
    {
        string platformPath = Path.Combine(
            ProgramFolder,
            "runtimes",
            OperatingSystem.IsWindows() ? "win" : "unix",
            "lib",
            "net10.0",
            name
        );
        return File.Exists(platformPath) ? platformPath : Path.Combine(ProgramFolder, name);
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
                Path.Combine(ProgramFolder, "*.dll"),
            ]
        );
}
