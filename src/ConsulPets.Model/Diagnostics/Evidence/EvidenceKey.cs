namespace ConsulPets.Diagnostics;

/// <summary>The name of one read, whose value has the type <typeparamref name="T"/>.</summary>
/// <param name="name">Completes the sentence "Cannot read ...", for example <c>the nodes</c>.</param>
internal sealed class EvidenceKey<T>(string name)
    where T : class
{
    public string Name => name;
}
