namespace ConsulPets.Sandbox.Store;

/// <summary>Identifies an object. All versions of a kind share their objects.</summary>
/// <param name="Group">The API group. Empty for the core group.</param>
/// <param name="Resource">The plural of the kind: <c>statefulsets</c>.</param>
/// <param name="Namespace">The namespace. Empty for cluster-wide kinds.</param>
internal sealed record ObjectKey(string Group, string Resource, string Namespace, string Name)
{
    /// <summary>Returns <c>namespace/name</c>, or the name of a cluster-wide object.</summary>
    public override string ToString() => Namespace.Length == 0 ? Name : $"{Namespace}/{Name}";
}

/// <summary>A kind that the sandbox serves.</summary>
/// <param name="Group">The API group. Empty for the core group.</param>
/// <param name="Versions">The served versions, preferred version first. All have the same fields.</param>
/// <param name="Plural">The name in paths: <c>statefulsets</c>.</param>
/// <param name="Kind">The name in manifests: <c>StatefulSet</c>.</param>
/// <param name="IsNamespaced">Whether its objects belong to namespaces.</param>
/// <param name="ShortNames">The short names for kubectl: <c>sts</c>.</param>
/// <param name="HasStatus">Whether <c>status</c> has its own path. Writes to other paths then ignore it.</param>
/// <param name="HasGeneration">Whether <c>metadata.generation</c> counts the changes of <c>spec</c>.</param>
internal sealed record ResourceKind(
    string Group,
    IReadOnlyList<string> Versions,
    string Plural,
    string Kind,
    bool IsNamespaced,
    IReadOnlyList<string> ShortNames,
    bool HasStatus,
    bool HasGeneration
)
{
    /// <summary>The singular in discovery: <c>statefulset</c>.</summary>
    public string Singular => Kind.ToLowerInvariant();

    /// <summary>The name in permissions and messages: <c>statefulsets.apps</c>.</summary>
    public string QualifiedName => Group.Length == 0 ? Plural : $"{Plural}.{Group}";

    /// <summary>Returns the <c>apiVersion</c> for a version, by default the preferred one: <c>apps/v1</c>.</summary>
    public string ApiVersion(string? version = null)
    {
        version ??= Versions[0];
        return Group.Length == 0 ? version : $"{Group}/{version}";
    }

    /// <summary>Returns the key of an object. The namespace is ignored for cluster-wide kinds.</summary>
    public ObjectKey Key(string namespaceName, string name) =>
        new(Group, Plural, IsNamespaced ? namespaceName : string.Empty, name);
}
