using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using k8s.Models;

namespace ConsulPets.Engine.Kubernetes;

internal static class Quantity
{
    // Kubernetes accepts quantities without a unit, which are bytes.
    private const int MinSize = 1024 * 1024;

    private const string SizeAdvice = "Specify a number with a unit, such as '512Mi' or '1Gi'.";

    /// <summary>
    /// Returns the value of a Kubernetes quantity such as <c>100m</c> or <c>1Gi</c>; null if it is invalid.
    /// </summary>
    public static decimal? Parse(string? text) => text is null ? null : ParseValue(text);

    // Compiling this method loads KubernetesClient, which a missing value does not need.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static decimal? ParseValue(string text)
    {
        try
        {
            return new ResourceQuantity(text).ToDecimal();
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>Returns a size; null if it is missing or invalid.</summary>
    public static long? ParseBytes(string? text)
    {
        decimal bytes = Parse(text) ?? 0;
        return bytes > 0 && bytes < long.MaxValue / 4 ? (long)bytes : null;
    }

    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static void CheckVolumeSize(string size)
    {
        if (Parse(size) is null or < MinSize)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"'{size}' is not a valid size for a volume. Kubernetes reads a number without a unit as bytes, "
                    + "and does not support units such as GB.",
                "Specify a number with a unit, for example: -StorageSize 10Gi",
                "StorageSize"
            );
        }
    }

    /// <summary>
    /// Checks the requests and limits of a container. The API server accepts a limit of 512m of memory, with which no
    /// container starts.
    /// </summary>
    /// <exception cref="ConsulPetsException">
    /// KubernetesInvalid, which the API server causes for an invalid quantity too.
    /// </exception>
    public static void CheckResources(JsonNode resources)
    {
        foreach (string field in (string[])["requests", "limits"])
        {
            foreach ((string resource, string amount) in GetAmounts(resources, field))
            {
                string? problem = null;
                if (Parse(amount) is null or < 0)
                {
                    problem = "is not a valid quantity in Kubernetes";
                }
                else if (field == "limits")
                {
                    problem = FindUnitMistake(resource, amount);
                }

                if (problem is not null)
                {
                    throw new ConsulPetsException(
                        ErrorId.KubernetesInvalid,
                        $"The value '{amount}' of {field}.{resource} in -Resources {problem}.",
                        resource == "cpu" ? "Specify a number of cores, such as '500m' or '2'." : SizeAdvice,
                        "Resources"
                    );
                }
            }
        }
    }

    /// <summary>Returns a line for each request that looks mistyped. A container starts with such a request.</summary>
    public static IEnumerable<string> DescribeMistypedRequests(JsonNode? resources) =>
        from request in GetAmounts(resources, "requests")
        let mistake = FindUnitMistake(request.Resource, request.Amount)
        where mistake is not null
        select $"The value '{request.Amount}' of requests.{request.Resource} in -Resources {mistake}. {SizeAdvice}";

    private static IEnumerable<(string Resource, string Amount)> GetAmounts(JsonNode? resources, string field) =>
        from pair in (resources as JsonObject)?[field] as JsonObject ?? []
        where pair.Value is not null
        select (pair.Key, $"{pair.Value}");

    private static string? FindUnitMistake(string resource, string amount) =>
        Parse(amount) switch
        {
            > 0 and < MinSize when resource is "memory" or "ephemeral-storage" && amount.EndsWith('m') =>
                "has the unit 'm', which means thousandths of a byte",
            > 0 and < MinSize when resource is "memory" => "is less than 1Mi. A number without a unit means bytes",
            _ => null,
        };
}
