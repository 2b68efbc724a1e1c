namespace ConsulPets;

/// <summary>Parts of sentences in messages.</summary>
internal static class Phrases
{
    public static string NameServices(IReadOnlyList<string> names) => NameObjects("Service", names);

    /// <summary>Returns "the Secret 'a'" or "the Secrets 'a', 'b'".</summary>
    public static string NameObjects(string kind, IReadOnlyList<string> names, int maxNames = 3)
    {
        string quotedNames = List([.. names.Select(static name => $"'{name}'")], maxNames);
        return names.Count > 1 ? $"the {kind}s {quotedNames}" : $"the {kind} {quotedNames}";
    }

    /// <summary>Returns the first names in one line, even if an application has put a line break into a name.</summary>
    public static string List(IEnumerable<string> names, int maxNames = 3)
    {
        string[] allNames = [.. names];
        string firstNames = string.Join(", ", allNames.Take(maxNames)).ReplaceLineEndings(" ");
        return allNames.Length <= maxNames ? firstNames : $"{firstNames}, and {allNames.Length - maxNames} more";
    }

    /// <summary>Returns "a runs" or "a, b run".</summary>
    public static string ListWithVerb(IReadOnlyList<string> names, string singular, string plural) =>
        $"{List(names)} {(names.Count == 1 ? singular : plural)}";

    public static string Count(int number, string noun) =>
        FormattableString.Invariant($"{number} {noun}{(number == 1 ? string.Empty : "s")}");

    public static int CountWords(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Length;

    public static string Required(int number) =>
        FormattableString.Invariant($"{number} {(number == 1 ? "is" : "are")} required");

    public static string EndWithPeriod(string text) => text.TrimEnd('.') + ".";

    /// <summary>Returns an amount of memory or storage in the units of Kubernetes.</summary>
    public static string FormatBytes(long bytes) =>
        bytes < 1 << 30
            ? FormattableString.Invariant($"{bytes >> 20}Mi")
            : FormattableString.Invariant($"{(double)bytes / (1 << 30):0.#}Gi");
}
