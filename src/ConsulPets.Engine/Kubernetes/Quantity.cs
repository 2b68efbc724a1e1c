using k8s.Models;

namespace ConsulPets.Engine.Kubernetes;

internal static class Quantity
{
    // Kubernetes accepts quantities without a unit, which are bytes.
    private const int MinVolumeSize = 1024 * 1024;

    /// <summary>Returns the value of a Kubernetes quantity such as <c>100m</c> or <c>1Gi</c>; null if it is invalid.</summary>
    public static decimal? Parse(string? text)
    {
        try
        {
            return text is null ? null : new ResourceQuantity(text).ToDecimal();
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>Returns a size; null if it is missing or invalid.</summary>
    public static long? Bytes(string? text) => text is not null && Parse(text) is > 0 and < long.MaxValue / 4 and decimal bytes ? (long)bytes : null;

    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static void CheckVolumeSize(string size)
    {
        if (Parse(size) is not >= MinVolumeSize)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"'{size}' is not a valid size for a volume. Kubernetes reads a number without a unit as bytes, and does not support units such as GB.",
                "Specify a number with a unit, for example: -StorageSize 10Gi",
                "StorageSize"
            );
        }
    }
}
