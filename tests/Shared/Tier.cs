namespace ConsulPets;

/// <summary>
/// How much a run tests, as <c>CONSULPETS_TEST_TIER</c> selects. Each tier includes the ones before it. A test with
/// <c>[Trait(Tier.Trait, Tier.CI)]</c> is left out of the quick tier, unless a filter names it.
/// </summary>
internal static class Tier
{
    public const string Trait = "Tier";

    /// <summary>The README's command.</summary>
    public const string Quick = "quick";

    /// <summary>.ci/run.</summary>
    public const string CI = "ci";

    /// <summary>The weekly workflow, and each release.</summary>
    public const string All = "all";

    private static readonly string SelectedTier = Environment.GetEnvironmentVariable("CONSULPETS_TEST_TIER")
        is { Length: > 0 } name
        ? name
        : Quick;

    public static bool IsQuick => SelectedTier == Quick;

    public static bool IsCI => SelectedTier == CI;

    public static bool IsAll => SelectedTier == All;

    /// <summary>
    /// Whether the tier "all" repeats its scenarios in each variant, such as on both clusters. The weekly workflow
    /// does.
    /// </summary>
    public static bool IsMatrix => IsAll && Environment.GetEnvironmentVariable("CONSULPETS_TEST_MATRIX") == "1";

    /// <summary>How many random cases a test tries. The quick tier tries a tenth.</summary>
    public static int Cases(int count) => IsQuick ? count / 10 : count;
}
