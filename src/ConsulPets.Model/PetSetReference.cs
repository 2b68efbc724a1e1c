using System.Text.RegularExpressions;

namespace ConsulPets;

/// <summary>A pet set as a parameter takes it: a name, <c>namespace/name</c>, or an object from the pipeline.</summary>
public sealed partial record PetSetReference
{
    /// <summary>Creates a reference from text.</summary>
    /// <param name="name">The name, or <c>namespace/name</c>.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public PetSetReference(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        Text = name;
        IsFromAllNamespaces = false;
        int slash = IsPath ? -1 : name.IndexOf('/', StringComparison.Ordinal);
        Namespace = slash > 0 ? name[..slash] : null;
        Name = name[(slash + 1)..];
        ArgumentException.ThrowIfNullOrWhiteSpace(Name, nameof(name));
    }

    /// <summary>Creates a reference to a pet set.</summary>
    /// <param name="petSet">The pet set.</param>
    public PetSetReference(ConsulPetSet petSet)
        : this(petSet, petSet?.Name) { }

    /// <summary>Creates a reference to the pet set of a check.</summary>
    /// <param name="check">The check.</param>
    public PetSetReference(ConsulPetSetCheck check)
        : this(check, check?.PetSet) { }

    /// <summary>Creates a reference to the pet set of a session.</summary>
    /// <param name="session">The session.</param>
    public PetSetReference(ConsulSession session)
        : this(session, session?.PetSet) { }

    /// <summary>Creates a reference to the pet set that a snapshot was saved from.</summary>
    /// <param name="snapshot">The snapshot.</param>
    public PetSetReference(ConsulSnapshot snapshot)
        : this(snapshot, snapshot?.PetSet) { }

    /// <summary>Creates a reference to the pet set of a revision.</summary>
    /// <param name="revision">The revision.</param>
    public PetSetReference(ConsulRevision revision)
        : this(revision, revision?.PetSet) => Revision = revision;

    private PetSetReference(ClusterObject? source, string? name)
    {
        ArgumentNullException.ThrowIfNull(name);
        Name = name;
        Namespace = source?.Namespace;
        Context = source?.Context;
        KubeConfig = source?.KubeConfig;
        IsFromAllNamespaces = source?.IsFromAllNamespaces;
    }

    /// <summary>Stands for a row without any value, with which spreadsheets end a CSV file.</summary>
    internal static PetSetReference BlankRow { get; } = new("(blank row)");

    /// <summary>Stands for a row that has values, but no name.</summary>
    internal static PetSetReference NamelessRow { get; } = new("(row without a name)");

    /// <summary>The result that the reference was created from, or null.</summary>
    internal PipedCheck? PipedCheck { get; init; }

    /// <summary>The name of the pet set.</summary>
    public string Name { get; }

    /// <summary>The namespace. Null if the reference has none.</summary>
    public string? Namespace { get; }

    /// <summary>The revision that the reference was created from, or null.</summary>
    internal ConsulRevision? Revision { get; }

    /// <summary>The argument as the user typed it. Null if the reference was created from an object.</summary>
    internal string? Text { get; }

    /// <summary>Whether the user typed the path of a file or a folder instead of a pet set.</summary>
    internal bool IsPath => Text is not null && FilePathPattern().IsMatch(Text);

    /// <summary>The kubeconfig context of the object. Null if the reference was created from text.</summary>
    internal string? Context { get; init; }

    /// <summary>The value of -KubeConfig with which the object was read.</summary>
    internal string? KubeConfig { get; init; }

    /// <inheritdoc cref="ClusterObject.IsFromAllNamespaces"/>
    internal bool? IsFromAllNamespaces { get; init; }

    /// <summary>
    /// The other values of a row from a table, without empty ones. Null if the reference is not from a row.
    /// </summary>
    internal IReadOnlyDictionary<string, string>? Columns { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Namespace is null ? Name : $"{Namespace}/{Name}";

    [GeneratedRegex(
        @"^[.~]|[\\:]|/.*/|\.(snap|ya?ml|json|csv|zip|t?gz)$",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex FilePathPattern();
}
