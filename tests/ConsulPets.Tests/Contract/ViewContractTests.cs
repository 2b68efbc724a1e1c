using System.Management.Automation.Language;
using System.Reflection;
using System.Xml.Linq;

namespace ConsulPets.Tests.Contract;

/// <summary>The views, types, and scripts of the module.</summary>
public sealed class ViewContractTests
{
    [Fact]
    public void Headings_are_properties_of_the_type()
    {
        Assembly model = Model();
        XElement[] types =
        [
            .. XDocument.Load(Repository.PathOf("module", "ConsulPets.Types.ps1xml")).Descendants("Type"),
        ];
        var aliases = types.ToDictionary(
            static type => type.Element("Name")!.Value,
            static type =>
                type.Element("Members")!.Elements().Select(static member => member.Element("Name")!.Value).ToArray()
        );
        Assert.All(types.Elements("Members").Descendants("ReferencedMemberName"), member =>
            Assert.NotNull(
                model.GetType(member.Ancestors("Type").Single().Element("Name")!.Value)!.GetProperty(member.Value)
            )
        );
        Assert.All(XDocument.Load(Repository.PathOf("module", "ConsulPets.Format.ps1xml")).Descendants("View"), view =>
        {
            Type type = model.GetType(view.Descendants("TypeName").Single().Value.Split('#')[0], throwOnError: true)!;
            string[] known =
            [
                .. type.GetProperties().Select(static property => property.Name),
                .. aliases.GetValueOrDefault(type.FullName!, []),
            ];
            if (view.Element("Name")!.Value == "ConsulApiInstance")
            {
                // These objects have the fields of Consul's JSON.
                known = ["Node", "Service", "Checks"];
            }

            IEnumerable<XElement> headings = view.Elements("TableControl")
                .Concat(view.Elements("ListControl"))
                .Descendants("Label");
            Assert.All(headings.Concat(view.Descendants("PropertyName")), heading =>
                Assert.Contains(heading.Value, known)
            );
        });
    }

    [Fact]
    public void Every_output_type_has_a_view()
    {
        string views = File.ReadAllText(Repository.PathOf("module", "ConsulPets.Format.ps1xml"));
        Assert.All(
            ExportedCommands
                .Cmdlets.SelectMany(static cmdlet => cmdlet.OutputType)
                .Select(static output => output.Type)
                .Where(static type => type.Assembly == Model())
                .Distinct(),
            type => Assert.Contains($"<TypeName>{type!.FullName}</TypeName>", views, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Script_blocks_in_views_are_valid()
    {
        var document = XDocument.Load(Repository.PathOf("module", "ConsulPets.Format.ps1xml"));
        Assert.All(document.Descendants("ScriptBlock"), static block =>
        {
            Parser.ParseInput(block.Value, out _, out ParseError[] errors);
            Assert.Empty(errors);
        });
    }

    [Fact]
    public void Scripts_in_the_repository_are_valid()
    {
        string[] scripts =
        [
            .. new[] { "*.ps1", "*.psd1" }
                .SelectMany(static pattern =>
                    Directory.EnumerateFiles(Repository.Root, pattern, SearchOption.AllDirectories)
                )
                .Where(static path =>
                    !path.Contains(
                        $"{Path.DirectorySeparatorChar}bin{Path.DirectorySeparatorChar}",
                        StringComparison.Ordinal
                    )
                ),
        ];
        Assert.NotEmpty(scripts);
        Assert.All(scripts, static script =>
        {
            Parser.ParseFile(script, out _, out ParseError[] errors);
            Assert.Empty(errors);
        });
    }

    private static Assembly Model() =>
        ExportedCommands
            .Cmdlets.SelectMany(static cmdlet => cmdlet.OutputType)
            .First(static output => output.Type?.Namespace == nameof(ConsulPets))
            .Type!.Assembly;
}
