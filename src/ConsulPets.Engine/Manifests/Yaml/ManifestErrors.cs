namespace ConsulPets.Engine.Manifests;

/// <summary>Creates the errors of a manifest, with their position in the text.</summary>
/// <param name="source">The path of the file, or "the input".</param>
internal sealed class ManifestErrors(string source) : IYamlErrors
{
    /// <summary>The name of the text if it is not from a file.</summary>
    public const string Input = "the input";

    public ConsulPetsException CreateInvalidError(long line, long column, string problem) =>
        Create(
            ErrorId.ManifestInvalid,
            line,
            column,
            problem,
            "Correct the manifest at this position. It must contain Kubernetes objects as YAML or JSON. "
                + "For a Helm chart, specify the output of 'helm template'."
        );

    public ConsulPetsException CreateInvalidError(ManifestNode node, string problem) =>
        CreateInvalidError(node.Line, node.Column, problem);

    public ConsulPetsException CreateNotRenderedError(long line, long column) =>
        Create(
            ErrorId.ManifestNotRendered,
            line,
            column,
            "the text contains a template expression, '{{', without its value",
            "Render the template first, for example with 'helm template', and specify the output."
        );

    public ConsulPetsException CreateKustomizeError(ManifestNode node, string problem) =>
        Create(
            ErrorId.ManifestNotRendered,
            node.Line,
            node.Column,
            problem,
            "Render the folder first with 'kubectl kustomize', and specify the output."
        );

    public ConsulPetsException CreateConversionError(ManifestNode node, string problem, string action) =>
        Create(ErrorId.ManifestNotConvertible, node.Line, node.Column, problem, action);

    public ConsulPetsException CreateTooLargeError(string problem) =>
        new(
            ErrorId.ManifestTooLarge,
            $"{problem}: {source}.",
            "Specify a manifest that contains only the objects of the pet set.",
            source
        );

    private ConsulPetsException Create(ErrorId id, long line, long column, string problem, string action) =>
        new(id, FormattableString.Invariant($"{source}, line {line}, column {column}: {problem}."), action, source);
}
