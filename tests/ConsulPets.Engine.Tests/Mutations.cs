namespace ConsulPets.Engine.Tests;

/// <summary>Seeded changes to a valid input. Each must end with a result or an error of the module.</summary>
internal static class Mutations
{
    private static readonly string[] YamlParts =
    [
        .. "{ } [ ] : , - ? | > ' \" # \\ ~ % &a *a <<: !!int !!str !!null --- ... null true 0x 1e999 [] {} \"\\0\" \"\\ud800\"".Split(
            ' '
        ),
        "\n",
        "99999999999999999999",
        "\t",
        ": ",
        "- ",
        "\u0085",
        "\uFEFF",
        " &a ",
        " *a\n",
        "<<: *a\n",
        new('[', 80),
        new string('[', 80) + new string(']', 80),
    ];

    /// <summary>Fails instead of hanging. The limit is far above the time that any test needs.</summary>
    public static Task<T> RunWithTimeoutAsync<T>(Func<T> work) => Task.Run(work).WaitAsync(DeadlineClock.HangLimit);

    public static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    public static Task CheckAsync(int rounds, Func<Random, Task> read) =>
        Task.Run(async () =>
            {
                for (int seed = 0; seed < Tier.Cases(rounds); seed++)
                {
                    Exception? exception = await Record.ExceptionAsync(() => read(new Random(seed)));
                    Assert.True(
                        exception is null or ConsulPetsException { RecommendedAction.Length: > 0 },
                        $"Seed {seed}: {exception}"
                    );
                }
            })
            .WaitAsync(TimeSpan.FromMinutes(3));

    public static byte[] Mutate(byte[] validInput, Random random)
    {
        List<byte> bytes = [.. validInput];
        for (int changes = random.Next(1, 4); changes > 0; changes--)
        {
            int index = random.Next(bytes.Count);
            int kind = random.Next(3);
            byte value = (byte)random.Next(256);
            switch (kind)
            {
                case 0:
                    bytes.InsertRange(index, Enumerable.Repeat(value, random.Next(1, 2000)));
                    break;
                case 1:
                    bytes.RemoveAt(index);
                    break;
                default:
                    bytes[index] = value;
                    break;
            }
        }

        return [.. bytes];
    }

    public static string Mutate(string validInput, Random random)
    {
        List<string> lines = [.. validInput.Split('\n')];
        for (int changes = random.Next(1, 4); changes > 0; changes--)
        {
            int index = random.Next(lines.Count);
            string line = lines[index];
            string otherLine = lines[random.Next(lines.Count)];
            string part = YamlParts[random.Next(YamlParts.Length)];
            string key = line[..(line.IndexOf(':', StringComparison.Ordinal) + 1)];
            lines[index] = random.Next(6) switch
            {
                0 => string.Empty,
                1 => $"{line}\n{otherLine}",
                2 => line.Insert(random.Next(line.Length + 1), part),
                3 => key + otherLine[(otherLine.IndexOf(':', StringComparison.Ordinal) + 1)..],
                _ => $"{key} {part}",
            };
        }

        return string.Join('\n', lines);
    }
}
