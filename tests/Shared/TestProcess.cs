using System.Runtime.CompilerServices;

namespace ConsulPets;

/// <summary>Prepares the environment of a test process, which the programs that it starts inherit.</summary>
internal static class TestProcess
{
    [ModuleInitializer]
    internal static void Prepare()
    {
        // In a pipeline, the module writes logging commands and job summaries. A test that is about this sets the
        // variable itself.
        foreach (string name in (string[])["CI", "GITHUB_ACTIONS", "GITHUB_STEP_SUMMARY", "JENKINS_URL", "TF_BUILD"])
        {
            Environment.SetEnvironmentVariable(name, null);
        }
    }
}
