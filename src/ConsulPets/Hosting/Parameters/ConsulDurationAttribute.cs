using System.Globalization;
using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <summary>
/// Accepts a duration as Consul writes it (<c>200ms</c>, <c>10s</c>) and as PowerShell does. A number without a unit is
/// an error, because PowerShell interprets it as units of 100 ns or as days.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class ConsulDurationAttribute : ArgumentTransformationAttribute
{
    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData)
    {
        object? value = inputData is PSObject wrapped ? wrapped.BaseObject : inputData;

        // PowerShell parses 10s without quotes as a 16-bit number. The text of the value is still what the user typed.
        if (
            value is short
            && inputData is PSObject
            && ConsulDuration.Parse(LanguagePrimitives.ConvertTo<string>(inputData)) is { } typed
        )
        {
            return typed;
        }

        return value switch
        {
            string text when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _) =>
                throw NoUnit(text),
            string text when ConsulDuration.Parse(text.Trim()) is { } duration => duration,
            int or long or double or decimal or short or byte or uint or ulong or float => throw NoUnit(
                Convert.ToString(value, CultureInfo.InvariantCulture)!
            ),
            _ => inputData,
        };
    }

    private static ArgumentTransformationMetadataException NoUnit(string number) =>
        new(
            $"'{number}' has no unit. Specify {number}s for seconds, {number}ms for milliseconds, "
                + "or a time such as 00:00:10."
        );
}
