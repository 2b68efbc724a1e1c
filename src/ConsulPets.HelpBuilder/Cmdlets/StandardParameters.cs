namespace ConsulPets.HelpBuilder.Cmdlets;

/// <summary>The parameters that PowerShell adds to a cmdlet that supports ShouldProcess.</summary>
internal static class StandardParameters
{
    public static IReadOnlyList<ParameterDeclaration> ShouldProcess { get; } =
    [Switch("Confirm", "cf"), Switch("WhatIf", "wi")];

    private static ParameterDeclaration Switch(string name, string alias) =>
        new()
        {
            Name = name,
            TypeName = "SwitchParameter",
            IsSwitch = true,
            Aliases = [alias],
            Usages = [new ParameterUsage()],
        };
}
