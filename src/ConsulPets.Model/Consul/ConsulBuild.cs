namespace ConsulPets.Consul;

/// <summary>A version and an edition of Consul.</summary>
/// <param name="Number">It lacks the patch for a tag such as <c>1.22</c>, which means the newest one.</param>
internal sealed record ConsulBuild(Version Number, bool IsEnterprise = false)
{
    public Version Series => new(Number.Major, Number.Minor);

    /// <summary>
    /// Reads a version as Consul reports it: <c>1.15.0-beta1</c>, <c>2.1.0dev</c>, <c>1.21.4+ent</c>. Returns null for
    /// other text.
    /// </summary>
    public static ConsulBuild? Parse(string? text)
    {
        if (text is null)
        {
            return null;
        }

        string numericPrefix = string.Concat(
            text.TakeWhile(static character => char.IsAsciiDigit(character) || character == '.')
        );
        if (!Version.TryParse(numericPrefix.TrimEnd('.'), out Version? number))
        {
            return null;
        }

        return new ConsulBuild(number, IsEnterprise: text.Contains("+ent", StringComparison.Ordinal));
    }

    public override string ToString() => IsEnterprise ? $"{Number}+ent" : $"{Number}";
}
