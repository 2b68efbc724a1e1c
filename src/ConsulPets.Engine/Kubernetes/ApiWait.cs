namespace ConsulPets.Engine.Kubernetes;

/// <summary>Records in a cancellation that it has ended a wait for the Kubernetes API, and not for a server.</summary>
internal static class ApiWait
{
    private const string Key = "ConsulPets.ApiWait";

    public static async Task<T> MarkIfCanceledAsync<T>(Task<T> wait)
    {
        try
        {
            return await wait;
        }
        catch (OperationCanceledException exception)
        {
            exception.Data[Key] = true;
            throw;
        }
    }

    public static bool IsMarked(OperationCanceledException exception) => exception.Data.Contains(Key);
}
