using ConsulPets.Engine.Sessions;

namespace ConsulPets.Engine.Tests.Sessions;

public sealed class CommandMemoryTests
{
    [Fact]
    public void Full_cache_drops_the_unused_entry_and_keeps_the_used_one()
    {
        CommandMemory usedEntry = CommandMemory.GetOrCreate("used");
        CommandMemory unusedEntry = CommandMemory.GetOrCreate("unused");

        for (int otherKey = 0; otherKey < 300; otherKey++)
        {
            CommandMemory.GetOrCreate(otherKey);
            CommandMemory.GetOrCreate("used");
        }

        Assert.Same(usedEntry, CommandMemory.GetOrCreate("used"));
        Assert.NotSame(unusedEntry, CommandMemory.GetOrCreate("unused"));
    }
}
