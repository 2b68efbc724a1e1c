namespace ConsulPets.Fakes;

/// <summary>
/// Sets environment variables until it is disposed. Such tests share a collection, so that they do not run in parallel.
/// </summary>
public sealed class EnvironmentVariables : IDisposable
{
    public const string Collection = "environment variables";

    private readonly Dictionary<string, string?> originalValues = [];

    public EnvironmentVariables(params (string Name, string? Value)[] variables)
    {
        foreach ((string name, string? value) in variables)
        {
            originalValues[name] = Environment.GetEnvironmentVariable(name);
            Environment.SetEnvironmentVariable(name, value);
        }
    }

    public void Dispose()
    {
        foreach ((string name, string? value) in originalValues)
        {
            Environment.SetEnvironmentVariable(name, value);
        }
    }
}
