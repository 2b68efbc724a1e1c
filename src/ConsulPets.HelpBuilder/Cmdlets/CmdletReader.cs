using System.Reflection;

namespace ConsulPets.HelpBuilder.Cmdlets;

internal static class CmdletReader
{
    /// <summary>Returns null if the class is not a cmdlet.</summary>
    public static CmdletDeclaration? Read(Type type)
    {
        CustomAttributeData? cmdlet = type.IsAbstract ? null : type.GetAttributes("CmdletAttribute").FirstOrDefault();
        if (cmdlet is null)
        {
            return null;
        }

        IEnumerable<ParameterDeclaration> standardParameters = cmdlet.GetNamedArgument("SupportsShouldProcess", false)
            ? StandardParameters.ShouldProcess
            : [];
        IEnumerable<ParameterDeclaration> parameters = ReadProperties(type)
            .Select(ParameterReader.Read)
            .OfType<ParameterDeclaration>()
            .Concat(standardParameters)
            .OrderBy(parameter => parameter.Name, StringComparer.OrdinalIgnoreCase);
        IEnumerable<string> outputTypes = type.GetAttributes("OutputTypeAttribute")
            .SelectMany(ReadOutputTypes)
            .Distinct(StringComparer.Ordinal);
        return new CmdletDeclaration(
            Verb: (string)cmdlet.ConstructorArguments[0].Value!,
            Noun: (string)cmdlet.ConstructorArguments[1].Value!,
            cmdlet.GetNamedArgument<string?>("DefaultParameterSetName", null),
            [.. parameters],
            [.. outputTypes]
        );
    }

    // A property of a class hides a property of its base class.
    private static Dictionary<string, PropertyInfo>.ValueCollection ReadProperties(Type type)
    {
        var properties = new Dictionary<string, PropertyInfo>(StringComparer.OrdinalIgnoreCase);
        for (Type? currentType = type; currentType is not null; currentType = currentType.BaseType)
        {
            foreach (
                PropertyInfo property in currentType.GetProperties(
                    BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly
                )
            )
            {
                properties.TryAdd(property.Name, property);
            }
        }

        return properties.Values;
    }

    private static IEnumerable<string> ReadOutputTypes(CustomAttributeData attribute) =>
        attribute.GetConstructorValues().Select(value => value as string ?? TypeNames.GetFullName((Type)value));
}
