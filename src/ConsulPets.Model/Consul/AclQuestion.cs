namespace ConsulPets.Consul;

/// <summary>Asks Consul whether a token has an access to a resource. It has the field names of Consul.</summary>
/// <param name="Segment">The name of the key, the service, or the node.</param>
internal sealed record AclQuestion(string Resource, string Segment, string Access)
{
    /// <summary>Null unless the servers run Consul Enterprise.</summary>
    public string? Namespace { get; init; }

    /// <inheritdoc cref="Namespace"/>
    public string? Partition { get; init; }
}
