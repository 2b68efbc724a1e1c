using System.Globalization;
using System.Xml.Linq;
using ConsulPets.HelpBuilder.Cmdlets;
using ConsulPets.HelpBuilder.Pages;
using static ConsulPets.HelpBuilder.Maml.MamlNames;

namespace ConsulPets.HelpBuilder.Maml;

internal static class MamlParameter
{
    /// <summary>Returns a parameter for a line of syntax, where a switch has no value.</summary>
    public static XElement CreateForSyntax(ParameterDeclaration parameter, ParameterUsage usage, HelpParameter text) =>
        Create(parameter, usage, text, parameter.IsSwitch ? null : CreateValue(parameter));

    /// <summary>Returns a parameter for the list, where a switch has an optional value.</summary>
    public static XElement CreateForList(ParameterDeclaration parameter, ParameterUsage usage, HelpParameter text) =>
        Create(parameter, usage, text, CreateValue(parameter));

    private static XElement Create(
        ParameterDeclaration parameter,
        ParameterUsage usage,
        HelpParameter text,
        XElement? value
    )
    {
        bool takesManyValues = parameter.IsArray || usage.FromRemainingArguments;
        string position = usage.Position?.ToString(CultureInfo.InvariantCulture) ?? "named";
        string aliases = parameter.Aliases.Count > 0 ? string.Join(", ", parameter.Aliases) : "none";
        string implicitDefault = parameter.IsSwitch ? "False" : "None";
        return new XElement(
            Command + "parameter",
            new XAttribute("required", FormatBoolean(usage.IsMandatory)),
            new XAttribute("variableLength", FormatBoolean(takesManyValues)),
            new XAttribute("globbing", FormatBoolean(parameter.SupportsWildcards)),
            new XAttribute("pipelineInput", DescribePipelineInput(usage)),
            new XAttribute("position", position),
            new XAttribute("aliases", aliases),
            new XElement(Prose + "name", parameter.Name),
            MamlText.CreateDescription(text.Paragraphs),
            CreateValueGroup(parameter),
            value,
            MamlText.CreateType(parameter.TypeName),
            new XElement(Dev + "defaultValue", text.Default ?? implicitDefault)
        );
    }

    private static XElement CreateValue(ParameterDeclaration parameter) =>
        new(
            Command + "parameterValue",
            new XAttribute("required", FormatBoolean(!parameter.IsSwitch)),
            new XAttribute("variableLength", FormatBoolean(parameter.IsArray)),
            parameter.TypeName
        );

    private static XElement? CreateValueGroup(ParameterDeclaration parameter)
    {
        if (parameter.Values.Count == 0)
        {
            return null;
        }

        IEnumerable<XElement> values = parameter.Values.Select(value => new XElement(
            Command + "parameterValue",
            new XAttribute("required", "false"),
            new XAttribute("variableLength", "false"),
            value
        ));
        return new XElement(Command + "parameterValueGroup", values);
    }

    private static string DescribePipelineInput(ParameterUsage usage)
    {
        var inputs = new List<string>();
        if (usage.FromPipeline)
        {
            inputs.Add("ByValue");
        }

        if (usage.FromPipelineByPropertyName)
        {
            inputs.Add("ByPropertyName");
        }

        if (usage.FromRemainingArguments)
        {
            inputs.Add("FromRemainingArguments");
        }

        return inputs.Count > 0 ? $"true ({string.Join(", ", inputs)})" : "false";
    }

    private static string FormatBoolean(bool value) => value ? "true" : "false";
}
