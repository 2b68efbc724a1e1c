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
            Details(cmdlet, page),
            MamlText.Description(page.Description.Concat(SeeAlso(page))),
            Syntax(cmdlet, page),
            Parameters(cmdlet, page),
            new XElement(Command + "inputTypes", page.Inputs.Select(type => Type(Command + "inputType", type))),
            new XElement(Command + "returnValues", page.Outputs.Select(type => Type(Command + "returnValue", type))),
            page.Notes.Count == 0
                ? null
                : new XElement(Prose + "alertSet", MamlText.Paragraphs(Prose + "alert", page.Notes)),
            new XElement(Command + "examples", page.Examples.Select(Example))
        );

    private static XElement Details(CmdletDeclaration cmdlet, HelpPage page) =>
        new(
            Command + "details",
            new XElement(Command + "name", cmdlet.Name),
            MamlText.Description([page.Synopsis]),
            new XElement(Command + "verb", cmdlet.Verb),
            new XElement(Command + "noun", cmdlet.Noun)
        );

    private static XElement Syntax(CmdletDeclaration cmdlet, HelpPage page) =>
        new(
            Command + "syntax",
            ParameterSets
                .Names(cmdlet)
                .Select(set => new XElement(
                    Command + "syntaxItem",
                    new XElement(Prose + "name", cmdlet.Name),
                    ParameterSets
                        .Members(cmdlet, set)
                        .Select(member =>
                            MamlParameter.InSyntax(member.Parameter, member.Usage, page.Find(member.Parameter.Name)!)
                        )
                ))
        );

    private static XElement Parameters(CmdletDeclaration cmdlet, HelpPage page) =>
        new(
            Command + "parameters",
            cmdlet.ShownParameters.Select(parameter =>
                MamlParameter.InList(parameter, ParameterSets.Summary(cmdlet, parameter), page.Find(parameter.Name)!)
            )
        );

    private static XElement Type(XName name, HelpType type) =>
        new(name, MamlText.Type(type.Name), MamlText.Description(type.Paragraphs));

    // Without the empty paragraph, Get-Help shows the next title directly under the text.
    private static XElement Example(HelpExample example) =>
        new(
            Command + "example",
            new XElement(Prose + "title", $"---------- {example.Title} ----------"),
            new XElement(Dev + "code", example.Code),
            MamlText.Paragraphs(Dev + "remarks", example.Remarks.Append(string.Empty))
        );

    // With any entry in 'relatedLinks', Get-Help suggests -Online. The cmdlets have no online page.
    private static string[] SeeAlso(HelpPage page) =>
        page.Links.Count == 0 ? [] : [$"See also: {string.Join(", ", page.Links)}"];
}
