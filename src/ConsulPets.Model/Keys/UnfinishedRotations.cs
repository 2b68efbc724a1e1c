namespace ConsulPets.Keys;

/// <summary>
/// The rotations that the Secrets of a set record as started. A Secret that cannot be read records none.
/// </summary>
/// <param name="CA">
/// True only once the new CA issues certificates. Before that, the rotation can wait for the clients on purpose.
/// </param>
internal sealed record UnfinishedRotations(bool GossipKey = false, bool Certificate = false, bool CA = false);
