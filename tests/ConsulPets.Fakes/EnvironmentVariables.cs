namespace ConsulPets.Fakes;

/// <summary>
/// Sets environment variables until it is disposed. Such tests share a collection, so that they do not run in parallel.
/// </summary>
public sealed class EnvironmentVariables : IDisposable
{
    public const string Collection = "environment variables";

    private readonly Dictionary<string, string?> before = [];

    public EnvironmentVariables(params (string Name, string? Value)[] variables)
    {
        foreach ((string name, string? value) in variables)
        {
            before[name] = Environment.GetEnvironmentVariable(name);
            Environment.SetEnvironmentVariable(name, value);
        }
    }

    public void Dispose()
    {
        foreach ((string name, string? value) in before)
        {
            Environment.SetEnvironmentVariable(name, value);
        }
    }
}
