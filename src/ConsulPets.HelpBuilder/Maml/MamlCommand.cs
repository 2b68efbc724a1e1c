using System.Xml.Linq;
using ConsulPets.HelpBuilder.Cmdlets;
using ConsulPets.HelpBuilder.Pages;
using static ConsulPets.HelpBuilder.Maml.MamlNames;

namespace ConsulPets.HelpBuilder.Maml;

internal static class MamlCommand
{
    public static XElement Create(CmdletDeclaration cmdlet, HelpPage page) =>
        new(
            Command + "command",
            new XAttribute(XNamespace.Xmlns + "maml", Prose),
            new XAttribute(XNamespace.Xmlns + "command", Command),
            new XAttribute(XNamespace.Xmlns + "dev", Dev),
            CreateDetails(cmdlet, page),
            MamlText.CreateDescription(page.Description.Concat(FormatLinks(page))),
            CreateSyntax(cmdlet, page),
            CreateParameters(cmdlet, page),
            new XElement(Command + "inputTypes", page.Inputs.Select(type => CreateType(Command + "inputType", type))),
            new XElement(
                Command + "returnValues",
                page.Outputs.Select(type => CreateType(Command + "returnValue", type))
            ),
            CreateNotes(page),
            new XElement(Command + "examples", page.Examples.Select(CreateExample))
        );

    private static XElement CreateDetails(CmdletDeclaration cmdlet, HelpPage page) =>
        new(
            Command + "details",
            new XElement(Command + "name", cmdlet.Name),
            MamlText.CreateDescription([page.Synopsis]),
            new XElement(Command + "verb", cmdlet.Verb),
            new XElement(Command + "noun", cmdlet.Noun)
        );

    private static XElement? CreateNotes(HelpPage page) =>
        page.Notes.Count == 0
            ? null
            : new XElement(Prose + "alertSet", MamlText.CreateParagraphs(Prose + "alert", page.Notes));

    private static XElement CreateSyntax(CmdletDeclaration cmdlet, HelpPage page)
    {
        var syntax = new XElement(Command + "syntax");
        foreach (string setName in ParameterSets.GetNames(cmdlet))
        {
            var item = new XElement(Command + "syntaxItem", new XElement(Prose + "name", cmdlet.Name));
            foreach (
                (ParameterDeclaration parameter, ParameterUsage usage) in ParameterSets.GetMembers(cmdlet, setName)
            )
            {
                item.Add(MamlParameter.CreateForSyntax(parameter, usage, page.FindParameter(parameter.Name)!));
            }

            syntax.Add(item);
        }

        return syntax;
    }

    private static XElement CreateParameters(CmdletDeclaration cmdlet, HelpPage page) =>
        new(
            Command + "parameters",
            cmdlet.ShownParameters.Select(parameter =>
                MamlParameter.CreateForList(
                    parameter,
                    ParameterSets.SummarizeUsage(cmdlet, parameter),
                    page.FindParameter(parameter.Name)!
                )
            )
        );

    private static XElement CreateType(XName name, HelpType type) =>
        new(name, MamlText.CreateType(type.Name), MamlText.CreateDescription(type.Paragraphs));

    // Without the empty paragraph, Get-Help shows the next title directly under the text.
    private static XElement CreateExample(HelpExample example) =>
        new(
            Command + "example",
            new XElement(Prose + "title", $"---------- {example.Title} ----------"),
            new XElement(Dev + "code", example.Code),
            MamlText.CreateParagraphs(Dev + "remarks", example.Remarks.Append(string.Empty))
        );

    // With any entry in 'relatedLinks', Get-Help suggests -Online. The cmdlets have no online page.
    private static string[] FormatLinks(HelpPage page) =>
        page.Links.Count == 0 ? [] : [$"See also: {string.Join(", ", page.Links)}"];
}
