using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// How scenarios create and reach their sets. By default, sets are not secured, and the module reaches them through the
/// API server's proxy. If CONSULPETS_TEST_SETS is ApiProxy, PortForward, or Direct, sets are secured, and the module
/// reaches them through that connection.
/// </summary>
public static class SetMode
{
    /// <summary>The connection to secured sets, or null if sets are not secured.</summary>
    public static string? Via { get; } =
        Environment.GetEnvironmentVariable("CONSULPETS_TEST_SETS") is { Length: > 0 } via ? via : null;

    /// <summary>Makes New-ConsulPetSet create open sets, or secured ones if the variable asks for them.</summary>
    /// <param name="shell">The session.</param>
    /// <param name="hasPlainGossip">
    /// Whether to leave out gossip encryption, for tests that send gossip themselves.
    /// </param>
    public static void Apply(Shell shell, bool hasPlainGossip = false)
    {
        if (Via is null)
        {
            AllowUnsecuredSets(shell);
            return;
        }

        shell.Set(
            "PSDefaultParameterValues",
            hasPlainGossip
                ? new DefaultParameterDictionary { ["New-ConsulPetSet:GossipEncryption"] = false }
                : new DefaultParameterDictionary { ["New-ConsulPetSet:Secure"] = true }
        );
    }

    /// <summary>
    /// Makes New-ConsulPetSet create open sets. Unlike -Insecure, this default still lets a command add -Secure.
    /// </summary>
    public static void AllowUnsecuredSets(Shell shell) =>
        shell.Set("PSDefaultParameterValues", new DefaultParameterDictionary { ["New-ConsulPetSet:Secure"] = false });

    /// <summary>Leaves the choice to New-ConsulPetSet, for tests of its default, and for piped manifests.</summary>
    public static void UseModuleDefault(Shell shell) =>
        shell.Set("PSDefaultParameterValues", new DefaultParameterDictionary());

    /// <summary>Connects a session to a new set, if sets are secured.</summary>
    public static void Connect(Shell shell, string set)
    {
        if (Via is not null)
        {
            shell.Ok($"Connect-ConsulPetSet {set} @kube -Via {Via}");
        }
    }
}
