using System.Management.Automation;
using System.Management.Automation.Runspaces;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using ConsulPets.Engine.Sessions;

namespace ConsulPets.Loading;

/// <summary>
/// Loads the engine when the first cmdlet needs it. PowerShell calls this class for each runspace that imports or
/// removes the module.
/// </summary>
public sealed class ModuleInitializer : IModuleAssemblyInitializer, IModuleAssemblyCleanup
{
    private const string EngineName = "ConsulPets.Engine";

    private static readonly string Folder = Path.Combine(
        Path.GetDirectoryName(typeof(ModuleInitializer).Assembly.Location)!,
        "Dependencies"
    );
    private static readonly Lazy<EngineLoadContext> Context = new(static () => new EngineLoadContext(Folder));
    private static readonly object ImportLock = new();
    private static int importCount;

    /// <summary>Called by PowerShell on import.</summary>
    public void OnImport()
    {
        lock (ImportLock)
        {
            importCount++;
            if (importCount == 1)
            {
                AssemblyLoadContext.Default.Resolving += Resolve;
            }
        }
    }

    /// <summary>Called by PowerShell on removal.</summary>
    public void OnRemove(PSModuleInfo psModuleInfo)
    {
        if (Context.IsValueCreated)
        {
            CloseLocalPorts();
        }

        lock (ImportLock)
        {
            importCount--;
            if (importCount == 0)
            {
                AssemblyLoadContext.Default.Resolving -= Resolve;
            }
        }
    }

    // This method loads the engine.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void CloseLocalPorts() =>
        PetSetSessions.CloseWithPorts(Runspace.DefaultRunspace?.InstanceId ?? Guid.Empty);

    // A context that cannot find a name asks the default context, which asks here again. Loading by path prevents an
    // endless recursion.
    private static Assembly? Resolve(AssemblyLoadContext context, AssemblyName name) =>
        name.Name == EngineName ? Context.Value.Find(EngineName) : null;
}
