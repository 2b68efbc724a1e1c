namespace ConsulPets.HelpBuilder.Cmdlets;

/// <summary>The parameters that PowerShell adds to a cmdlet that supports ShouldProcess.</summary>
internal static class StandardParameters
{
    public static IReadOnlyList<ParameterDeclaration> ShouldProcess { get; } =
    [CreateSwitch("Confirm", "cf"), CreateSwitch("WhatIf", "wi")];

    private static ParameterDeclaration CreateSwitch(string name, string alias) =>
        new()
        {
            Name = name,
            TypeName = "SwitchParameter",
            IsSwitch = true,
            Aliases = [alias],
            Usages = [new ParameterUsage()],
        };
}
