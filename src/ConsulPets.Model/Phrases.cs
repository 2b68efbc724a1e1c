namespace ConsulPets;

/// <summary>Parts of sentences in messages.</summary>
internal static class Phrases
{
    /// <summary>Returns the first names in one line, even if an application has put a line break into a name.</summary>
    public static string List(IReadOnlyList<string> names, int most = 3)
    {
        string firstNames = string.Join(", ", names.Take(most)).ReplaceLineEndings(" ");
        return names.Count <= most ? firstNames : $"{firstNames}, and {names.Count - most} more";
    }

    public static string Count(int number, string noun) =>
        FormattableString.Invariant($"{number} {noun}{(number == 1 ? string.Empty : "s")}");

    public static string Required(int number) =>
        FormattableString.Invariant($"{number} {(number == 1 ? "is" : "are")} required");

    public static string Sentence(string text) => text.TrimEnd('.') + ".";

    /// <summary>Returns an amount of memory or storage in the units of Kubernetes.</summary>
    public static string Memory(long bytes) =>
        bytes < 1 << 30
            ? FormattableString.Invariant($"{bytes >> 20}Mi")
            : FormattableString.Invariant($"{(double)bytes / (1 << 30):0.#}Gi");
}
