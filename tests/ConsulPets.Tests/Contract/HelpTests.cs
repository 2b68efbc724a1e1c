using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace ConsulPets.Tests.Contract;

public sealed partial class HelpTests
{
    [Theory]
    [InlineData("about_ConsulPets", "New-ConsulPetSet")]
    [InlineData("about_ConsulPets", "docs/README.md")]
    [InlineData("about_ConsulPets_Connections", "CONSUL_HTTP_TOKEN")]
    [InlineData("about_ConsulPets_Errors", "QuorumWouldBeLost")]
    public void Get_Help_finds_the_about_topic(string topic, string text)
    {
        using var shell = new Shell();
        string help = shell.Ok("Get-Help $topic", ("topic", topic)).Output.Single().ToString();
        Assert.StartsWith("TOPIC", help, StringComparison.Ordinal);
        Assert.Contains(text, help, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_error_is_documented_with_its_category_and_cause()
    {
        using var shell = new Shell();
        const string Errors =
            "[enum]::GetValues([ConsulPets.ErrorId]) | "
            + "ForEach-Object { \"$_ $([ConsulPets.ErrorId].GetField($_).GetCustomAttributes($false).Kind)\" }";
        MatchCollection rows = ErrorRow()
            .Matches(File.ReadAllText(Repository.PathOf("docs", "about_ConsulPets_Errors.md")));
        Assert.Equal(
            shell.Ok(Errors).Output.Select(static error => error.ToString()).Order(StringComparer.Ordinal),
            rows.SelectMany(static row =>
                    row.Groups["ids"].Value.Split(", ").Select(id => $"{id} {row.Groups["category"]}")
                )
                .Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public void A_sample_table_has_the_columns_of_a_view()
    {
        HashSet<string> views =
        [
            .. XDocument
                .Load(Repository.PathOf("module", "ConsulPets.Format.ps1xml"))
                .Descendants("TableControl")
                .Select(static table =>
                    string.Join(
                        ' ',
                        table
                            .Descendants("TableColumnHeader")
                            .Zip(table.Descendants("TableColumnItem"))
                            .Select(static column => column.First.Element("Label")?.Value ?? column.Second.Value)
                    )
                ),
        ];
        Assert.All(Directory.EnumerateFiles(Repository.PathOf("docs", "cmdlets")), page =>
            Assert.All(SampleHeader().Matches(File.ReadAllText(page)), header =>
                Assert.Contains(
                    string.Join(' ', header.Groups[1].Value.Split(' ', StringSplitOptions.RemoveEmptyEntries)),
                    views
                )
            )
        );
    }

    [GeneratedRegex(@"^(\w.*)\n-[- ]+$", RegexOptions.CultureInvariant | RegexOptions.Multiline)]
    private static partial Regex SampleHeader();

    [GeneratedRegex(
        @"^\| (?<ids>\w+(?:, \w+)*) \| (?<category>\w+) \| [^ |][^|]+\. \|$",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex ErrorRow();
}
