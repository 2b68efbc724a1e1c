namespace ConsulPets.Engine.Manifests;

/// <summary>Creates the errors of <see cref="ManifestReader"/>, with the advice for one kind of file.</summary>
internal interface IYamlErrors
{
    ConsulPetsException CreateInvalidError(long line, long column, string problem);

    ConsulPetsException CreateNotRenderedError(long line, long column);

    ConsulPetsException CreateTooLargeError(string problem);
}
