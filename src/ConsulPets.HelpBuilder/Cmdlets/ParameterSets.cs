namespace ConsulPets.HelpBuilder.Cmdlets;

internal static class ParameterSets
{
    /// <summary>Returns the names of the sets, with the default set first.</summary>
    public static IReadOnlyList<string> GetNames(CmdletDeclaration cmdlet)
    {
        string[] names =
        [
            .. cmdlet
                .Parameters.SelectMany(parameter => parameter.Usages)
                .Select(usage => usage.SetName)
                .Append(cmdlet.DefaultParameterSet ?? ParameterUsage.AllSets)
                .Where(name => name != ParameterUsage.AllSets)
                .Distinct(StringComparer.OrdinalIgnoreCase)
                .Order(StringComparer.Ordinal),
        ];
        if (names.Length == 0)
        {
            return [ParameterUsage.AllSets];
        }

        IEnumerable<string> defaultSet = names.Where(name => IsSameName(name, cmdlet.DefaultParameterSet));
        IEnumerable<string> otherSets = names.Where(name => !IsSameName(name, cmdlet.DefaultParameterSet));
        return [.. defaultSet, .. otherSets];
    }

    /// <summary>
    /// Returns the parameters in the order of PowerShell: by position, then by name, then WhatIf and Confirm.
    /// </summary>
    public static IEnumerable<(ParameterDeclaration Parameter, ParameterUsage Usage)> GetMembers(
        CmdletDeclaration cmdlet,
        string setName
    ) =>
        cmdlet
            .ShownParameters.Select(parameter => (Parameter: parameter, Usage: FindUsage(parameter, setName)))
            .Where(member => member.Usage is not null)
            .Select(member => (member.Parameter, Usage: member.Usage!))
            .OrderBy(member => member.Usage.Position ?? int.MaxValue)
            .ThenBy(member => RankStandardParametersLast(member.Parameter))
            .ThenBy(member => member.Parameter.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the usage in the default set, with the pipeline input of all sets.</summary>
    public static ParameterUsage SummarizeUsage(CmdletDeclaration cmdlet, ParameterDeclaration parameter)
    {
        ParameterUsage defaultUsage = FindUsage(parameter, cmdlet.DefaultParameterSet ?? ParameterUsage.AllSets)
            ?? parameter.Usages[0];
        return defaultUsage with
        {
            FromPipeline = parameter.Usages.Any(usage => usage.FromPipeline),
            FromPipelineByPropertyName = parameter.Usages.Any(usage => usage.FromPipelineByPropertyName),
            FromRemainingArguments = parameter.Usages.Any(usage => usage.FromRemainingArguments),
        };
    }

    private static ParameterUsage? FindUsage(ParameterDeclaration parameter, string setName) =>
        parameter.Usages.FirstOrDefault(usage => IsSameName(usage.SetName, setName))
        ?? parameter.Usages.FirstOrDefault(usage => usage.SetName == ParameterUsage.AllSets);

    private static int RankStandardParametersLast(ParameterDeclaration parameter) =>
        StandardParameters.ShouldProcess.Contains(parameter) ? 1 : 0;

    private static bool IsSameName(string name, string? otherName) =>
        name.Equals(otherName, StringComparison.OrdinalIgnoreCase);
}
