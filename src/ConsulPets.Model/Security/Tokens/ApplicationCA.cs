namespace ConsulPets.Security;

/// <summary>The CA certificates in the Secret of an application.</summary>
/// <param name="Secret">The namespace and the name.</param>
/// <param name="IsUsed">Whether a Pod uses the Secret, or can use it. Most programs read it only at their start.</param>
internal sealed record ApplicationCA(string Secret, bool CanWrite, bool IsUsed)
{
    /// <summary>Whether it has the certificates that clients must trust now.</summary>
    public bool IsCurrent { get; init; }

    /// <summary>Returns the notes for the plan and the result of a rotation of the CA.</summary>
    public static IEnumerable<string> GetNotes(CAObservation observation, bool trustOnly)
    {
        string[] usedSecrets = GetNames(static copy => copy is { CanWrite: true, IsUsed: true });
        if (trustOnly && usedSecrets.Length > 0)
        {
            yield return "Before the rotation continues, restart the Pods that use these Secrets, "
                + $"which get both CA certificates: {string.Join(", ", usedSecrets)}.";
        }

        if (GetNames(static copy => !copy.CanWrite) is [_, ..] otherSecrets)
        {
            yield return $"The command cannot renew the CA certificates in {string.Join(", ", otherSecrets)}. "
                + "Run New-ConsulToken again for each of them, with an account that can write the Secret.";
        }

        string[] GetNames(Func<ApplicationCA, bool> filter) =>
            [.. observation.Applications.Where(filter).Select(static copy => copy.Secret)];
    }
}
