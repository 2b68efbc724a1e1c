using System.Xml.Linq;
using static ConsulPets.HelpBuilder.Maml.MamlNames;

namespace ConsulPets.HelpBuilder.Maml;

internal static class MamlText
{
    public static XElement CreateDescription(IEnumerable<string> paragraphs) =>
        CreateParagraphs(Prose + "description", paragraphs);

    /// <summary>Returns an element with paragraphs. It keeps line ends, which lists and sample output need.</summary>
    public static XElement CreateParagraphs(XName name, IEnumerable<string> paragraphs) =>
        new(name, paragraphs.Select(paragraph => new XElement(Prose + "para", paragraph)));

    public static XElement CreateType(string typeName) =>
        new(Dev + "type", new XElement(Prose + "name", typeName), new XElement(Prose + "uri"));
}
