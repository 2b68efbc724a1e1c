namespace ConsulPets.HelpBuilder.Pages;

/// <summary>The page of a cmdlet as plain text, with the line of each part for problems.</summary>
internal sealed record HelpPage
{
    public required string Path { get; init; }

    public required string Name { get; init; }

    public required string Synopsis { get; init; }

    public required int SynopsisLine { get; init; }

    public required IReadOnlyList<string> Description { get; init; }

    /// <summary>The parameters that the page itself describes.</summary>
    public required IReadOnlyList<HelpParameter> Parameters { get; init; }

    public required int ParametersLine { get; init; }

    /// <summary>The parameters that about topics describe for all cmdlets.</summary>
    public required IReadOnlyList<HelpParameter> SharedParameters { get; init; }

    public required IReadOnlyList<HelpExample> Examples { get; init; }

    public required int ExamplesLine { get; init; }

    public required IReadOnlyList<HelpType> Inputs { get; init; }

    public required IReadOnlyList<HelpType> Outputs { get; init; }

    public required int OutputsLine { get; init; }

    public required IReadOnlyList<string> Notes { get; init; }

    public required IReadOnlyList<string> Links { get; init; }

    /// <summary>Returns the text of a parameter: the page's own, or the shared one.</summary>
    public HelpParameter? FindParameter(string name) =>
        Parameters.Concat(SharedParameters).FirstOrDefault(parameter => parameter.Name == name);
}

/// <summary>An about topic.</summary>
/// <param name="Text">The text as Get-Help shows it.</param>
/// <param name="Parameters">The parameters that it describes for all cmdlets.</param>
internal sealed record HelpTopic(string Name, string Text, IReadOnlyList<HelpParameter> Parameters);

internal sealed record HelpParameter(string Name, int Line, IReadOnlyList<string> Paragraphs, string? Default);

/// <summary>An example.</summary>
/// <param name="Code">The first PowerShell block, or nothing.</param>
/// <param name="Remarks">All other text and the sample output.</param>
internal sealed record HelpExample(string Title, int Line, string Code, IReadOnlyList<string> Remarks);

internal sealed record HelpType(string Name, IReadOnlyList<string> Paragraphs);
