using System.Reflection;

namespace ConsulPets.HelpBuilder.Cmdlets;

internal static class ParameterReader
{
    /// <summary>Returns null if the property is not a parameter.</summary>
    public static ParameterDeclaration? Read(PropertyInfo property)
    {
        CustomAttributeData[] attributes = [.. property.Attributes("ParameterAttribute")];
        if (attributes.Length == 0)
        {
            return null;
        }

        Type type = TypeNames.WithoutNullable(property.PropertyType);
        return new ParameterDeclaration
        {
            Name = property.Name,
            TypeName = TypeNames.Short(type),
            IsSwitch = type.FullName == ParameterDeclaration.SwitchType,
            IsArray = type.IsArray,
            Values = ReadAllowedValues(property, type),
            Aliases =
            [
                .. property
                    .Attributes("AliasAttribute")
                    .SelectMany(alias => alias.ConstructorValues())
                    .OfType<string>(),
            ],
            SupportsWildcards = property.Attributes("SupportsWildcardsAttribute").Any(),
            IsHidden =
                property.Attributes("HiddenAttribute").Any()
                || attributes.All(attribute => attribute.Named("DontShow", false)),
            Usages = [.. attributes.Select(ReadUsage)],
        };
    }

    private static ParameterUsage ReadUsage(CustomAttributeData attribute)
    {
        int position = attribute.Named("Position", int.MinValue);
        return new ParameterUsage
        {
            SetName = attribute.Named("ParameterSetName", ParameterUsage.AllSets),
            IsMandatory = attribute.Named("Mandatory", false),
            Position = position < 0 ? null : position,
            FromPipeline = attribute.Named("ValueFromPipeline", false),
            FromPipelineByPropertyName = attribute.Named("ValueFromPipelineByPropertyName", false),
            FromRemainingArguments = attribute.Named("ValueFromRemainingArguments", false),
        };
    }

    // [ValidateSet] narrows an enumeration, so it has priority.
    private static string[] ReadAllowedValues(PropertyInfo property, Type type)
    {
        string[] validateSetValues =
        [
            .. property.Attributes("ValidateSetAttribute").SelectMany(set => set.ConstructorValues()).OfType<string>(),
        ];
        Type elementType = TypeNames.WithoutNullable(type.IsArray ? type.GetElementType()! : type);
        if (validateSetValues.Length > 0 || !elementType.IsEnum)
        {
            return validateSetValues;
        }

        return [.. elementType.GetFields(BindingFlags.Public | BindingFlags.Static).Select(field => field.Name)];
    }
}
