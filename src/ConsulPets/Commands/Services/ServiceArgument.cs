using System.Management.Automation;
using ConsulPets.Services;
using ConsulPets.Stale;

namespace ConsulPets.Commands;

/// <summary>The name of a service or a Pod, as the user has specified it.</summary>
/// <param name="Origin">Where the text comes from, for example "-From" or "the column 'From' of row 2".</param>
/// <param name="EndsCommand">Whether an invalid value also prevents the next input.</param>
internal sealed record ServiceArgument(string? Text, string Origin, bool EndsCommand = false)
{
    /// <summary>Whether the text comes from the catalog, where a name can contain any character.</summary>
    public bool IsRegistered { get; init; }

    public string ParseService()
    {
        if (IsRegistered)
        {
            return Text!;
        }

        RequireVisibleText();
        return IsServiceName(Text)
            ? Text!
            : throw CreateError("Specify a service or a wildcard pattern, without a namespace. For a Pod, use -Pod.");
    }

    /// <summary>Returns null unless the text is a valid pattern with wildcards.</summary>
    /// <param name="hasCaller">Whether to check connections, about which health checks say nothing.</param>
    public ServicePattern? ParsePattern(bool hasCaller)
    {
        RequireVisibleText();
        if (
            Text is null
            || Text.Contains('/', StringComparison.Ordinal)
            || !WildcardPattern.ContainsWildcardCharacters(Text)
        )
        {
            return null;
        }

        var pattern = new WildcardPattern(Text, WildcardOptions.IgnoreCase | WildcardOptions.CultureInvariant);
        try
        {
            // PowerShell parses a pattern when it is first used.
            _ = pattern.IsMatch(Text);
        }
        catch (WildcardPatternException)
        {
            return null;
        }

        return new ServicePattern(Text, pattern.IsMatch, OnlyFailing: Text == "*" && !hasCaller);
    }

    // An empty argument is an undefined variable, and must not pass for an allowed connection.
    public ServiceSource ParseSource()
    {
        RequireVisibleText();
        return Text?.Split('/') switch
        {
            [var name] when IsServiceName(name) => new ServiceSource(name),
            [var peer, var name] when IsServiceName(peer) && IsServiceName(name) => new ServiceSource(name, peer),
            _ => throw CreateError("Specify a service, or peer/service."),
        };
    }

    public NamedPod ParsePod(string namespaceName)
    {
        RequireVisibleText();
        NamedPod? pod = NamedPod.Parse(Text, null) ?? NamedPod.Parse($"{namespaceName}/{Text}", null);
        if (pod is null || !pod.Name.Split('.').Append(pod.Namespace).All(ServiceDiscoveryCheck.IsDnsLabel))
        {
            throw CreateError("Specify the Pod as namespace/name.");
        }

        return pod;
    }

    public PetSetReference ParsePetSet()
    {
        RequireVisibleText();
        return Text!.EndsWith('/')
            ? throw CreateError("Specify a name, or namespace/name.")
            : new PetSetReference(Text);
    }

    public static bool IsServiceName(string? name) =>
        !string.IsNullOrWhiteSpace(name?.Trim('.')) && !name.AsSpan().ContainsAny('/', '*');

    private void RequireVisibleText()
    {
        if (InvisibleCharacter.Find(Text) is { } character)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"The value '{Text}' for {Origin} contains {character}.",
                "Remove the character, or type the name instead of pasting it.",
                Text
            );
        }
    }

    private ConsulPetsException CreateError(string action) =>
        new(ErrorId.InvalidArgument, $"'{Text}' is not a valid value for {Origin}.", action, "Test-ConsulService")
        {
            EndsCommand = EndsCommand,
        };
}
