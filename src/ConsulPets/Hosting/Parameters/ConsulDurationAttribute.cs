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
    /// <summary>Whether a point in time stands for the duration since then.</summary>
    public bool AcceptsTime { get; set; }

    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData)
    {
        object? value = inputData is PSObject wrapper ? wrapper.BaseObject : inputData;
        if (AcceptsTime && value is DateTime or DateTimeOffset)
        {
            return DateTimeOffset.Now - (value as DateTimeOffset? ?? (DateTime)value);
        }

        // PowerShell parses 10s without quotes as a 16-bit number. The text of the value is still what the user typed.
        if (value is short && inputData is PSObject)
        {
            string literal = LanguagePrimitives.ConvertTo<string>(inputData);
            if (ConsulDuration.Parse(literal) is { } literalDuration)
            {
                return literalDuration;
            }
        }

        if (value is int or long or double or decimal or short or byte or uint or ulong or float)
        {
            throw CreateMissingUnitError(Convert.ToString(value, CultureInfo.InvariantCulture)!);
        }

        if (value is not string text)
        {
            return inputData;
        }

        if (double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _))
        {
            throw CreateMissingUnitError(text);
        }

        return ConsulDuration.Parse(text.Trim()) ?? inputData;
    }

    private static ArgumentTransformationMetadataException CreateMissingUnitError(string number) =>
        new(
            $"'{number}' has no unit. Specify {number}s for seconds, {number}ms for milliseconds, "
                + "or a time such as 00:00:10."
        );
}
