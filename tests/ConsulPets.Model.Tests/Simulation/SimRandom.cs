namespace ConsulPets.Model.Tests.Simulation;

/// <summary>
/// A splitmix64 generator, so that a seed produces the same history on every machine and .NET version.
/// </summary>
internal struct SimRandom(ulong seed)
{
    private ulong state = seed;

    public int Next(int exclusiveMax)
    {
        state += 0x9E3779B97F4A7C15;
        ulong mixed = (state ^ (state >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return (int)((mixed ^ (mixed >> 31)) % (ulong)exclusiveMax);
    }

    public int Between(int min, int max) => min + Next(max - min + 1);

    public bool Percent(int chance) => Next(100) < chance;
}
