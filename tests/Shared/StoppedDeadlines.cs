using System.Runtime.CompilerServices;
using ConsulPets.Fakes;

namespace ConsulPets;

/// <summary>Stops the module's deadlines in a project whose tests run against fakes.</summary>
internal static class StoppedDeadlines
{
    [ModuleInitializer]
    internal static void Install() => DeadlineClock.Install();
}
