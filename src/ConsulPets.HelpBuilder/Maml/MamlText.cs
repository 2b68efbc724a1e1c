using System.Xml.Linq;
using static ConsulPets.HelpBuilder.Maml.MamlNames;

namespace ConsulPets.HelpBuilder.Maml;

internal static class MamlText
{
    public static XElement Description(IEnumerable<string> paragraphs) => Paragraphs(Prose + "description", paragraphs);

    /// <summary>Returns an element with paragraphs. It keeps line ends, which lists and sample output need.</summary>
    public static XElement Paragraphs(XName name, IEnumerable<string> paragraphs) =>
        new(name, paragraphs.Select(paragraph => new XElement(Prose + "para", paragraph)));

    public static XElement Type(string typeName) =>
        new(Dev + "type", new XElement(Prose + "name", typeName), new XElement(Prose + "uri"));
}
