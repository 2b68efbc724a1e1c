using System.Reflection;

namespace ConsulPets.HelpBuilder.Cmdlets;

internal static class ParameterReader
{
    /// <summary>Returns null if the property is not a parameter.</summary>
    public static ParameterDeclaration? Read(PropertyInfo property)
    {
        CustomAttributeData[] attributes = [.. property.GetAttributes("ParameterAttribute")];
        if (attributes.Length == 0)
        {
            return null;
        }

        Type type = TypeNames.WithoutNullable(property.PropertyType);
        return new ParameterDeclaration
        {
            Name = property.Name,
            TypeName = TypeNames.GetShortName(type),
            IsSwitch = type.FullName == ParameterDeclaration.SwitchType,
            IsArray = type.IsArray,
            Values = ReadAllowedValues(property, type),
            Aliases =
            [
                .. property
                    .GetAttributes("AliasAttribute")
                    .SelectMany(alias => alias.GetConstructorValues())
                    .OfType<string>(),
            ],
            SupportsWildcards = property.GetAttributes("SupportsWildcardsAttribute").Any(),
            IsHidden =
                property.GetAttributes("HiddenAttribute").Any()
                || attributes.All(attribute => attribute.GetNamedArgument("DontShow", false)),
            Usages = [.. attributes.Select(ReadUsage)],
        };
    }

    private static ParameterUsage ReadUsage(CustomAttributeData attribute)
    {
        int position = attribute.GetNamedArgument("Position", int.MinValue);
        return new ParameterUsage
        {
            SetName = attribute.GetNamedArgument("ParameterSetName", ParameterUsage.AllSets),
            IsMandatory = attribute.GetNamedArgument("Mandatory", false),
            Position = position < 0 ? null : position,
            FromPipeline = attribute.GetNamedArgument("ValueFromPipeline", false),
            FromPipelineByPropertyName = attribute.GetNamedArgument("ValueFromPipelineByPropertyName", false),
            FromRemainingArguments = attribute.GetNamedArgument("ValueFromRemainingArguments", false),
        };
    }

    // [ValidateSet] narrows an enumeration, so it has priority.
    private static string[] ReadAllowedValues(PropertyInfo property, Type type)
    {
        string[] validateSetValues =
        [
            .. property
                .GetAttributes("ValidateSetAttribute")
                .SelectMany(set => set.GetConstructorValues())
                .OfType<string>(),
        ];
        Type elementType = TypeNames.WithoutNullable(type.IsArray ? type.GetElementType()! : type);
        if (validateSetValues.Length > 0 || !elementType.IsEnum)
        {
            return validateSetValues;
        }

        return [.. elementType.GetFields(BindingFlags.Public | BindingFlags.Static).Select(field => field.Name)];
    }
}
