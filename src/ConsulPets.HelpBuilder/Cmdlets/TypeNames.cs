namespace ConsulPets.HelpBuilder.Cmdlets;

internal static class TypeNames
{
    /// <summary>Returns the underlying type of a Nullable.</summary>
    public static Type WithoutNullable(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition().FullName == "System.Nullable`1"
            ? type.GetGenericArguments()[0]
            : type;

    /// <summary>Returns the name without namespaces: String[].</summary>
    public static string GetShortName(Type type) => Format(type, part => part.Name);

    /// <summary>Returns the name with namespaces: System.String[].</summary>
    public static string GetFullName(Type type) => Format(type, part => part.FullName ?? part.Name);

    private static string Format(Type type, Func<Type, string> getName)
    {
        if (type.IsArray)
        {
            string elementName = Format(type.GetElementType()!, getName);
            string commas = new(',', type.GetArrayRank() - 1);
            return $"{elementName}[{commas}]";
        }

        if (!type.IsGenericType)
        {
            return getName(type);
        }

        string definition = getName(type.GetGenericTypeDefinition());
        int backtickIndex = definition.IndexOf('`', StringComparison.Ordinal);
        IEnumerable<string> arguments = type.GetGenericArguments().Select(argument => Format(argument, getName));
        string baseName = backtickIndex < 0 ? definition : definition[..backtickIndex];
        return $"{baseName}<{string.Join(", ", arguments)}>";
    }
}
