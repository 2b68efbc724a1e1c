using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Formatting;

/// <summary>The verdict, the short lists, and the exports.</summary>
public sealed class ShortAnswerTests : FakeShellTest
{
    [Fact]
    public void Verdict_comes_first_and_is_not_output()
    {
        Assert.Matches(
            @"^default/consul (is healthy|passes, but see .+): .*\d+ passed.*Test-ConsulService\.\n",
            Shell.Show("Test-ConsulPetSet @kube")
        );
        Assert.Equal(
            ["ConsulPetSetCheck"],
            Texts("Test-ConsulPetSet @kube | ForEach-Object { $_.GetType().Name }").Distinct()
        );
        Assert.Equal(["True"], Texts("Test-ConsulPetSet @kube -Quiet 6>&1"));
    }

    [Fact]
    public void Verdict_names_the_checks_that_failed()
    {
        Set.Consul.Members[1] = Set.Consul.Members[1] with { Status = 4 };
        Assert.Matches(
            @"^default/consul does not pass .*Members.*: \d+ failed",
            Texts("Test-ConsulPetSet @kube 6>&1 | ForEach-Object { $_ }")[0]
        );
    }

    [Fact]
    public void Script_that_prints_several_types_shows_each_result_once_with_only_its_main_properties()
    {
        string screen = Shell.Show("& { Get-ConsulPetSet @kube; Get-ConsulPet @kube; Test-ConsulPetSet @kube }");
        int checkCount = Shell.Ok("Test-ConsulPetSet @kube").Output.Count;
        string[] expected =
        [
            .. Enumerable.Repeat("Name Ready Status Member Raft Version", 3),
            .. Enumerable.Repeat("Name Result Detail Fix", checkCount),
        ];

        // PowerShell shows the first type as a table, and each later result as a list.
        IEnumerable<string> lists = screen
            .Split("\n\n")
            .Select(ListedProperties)
            .Where(static names => names.Length > 0);
        Assert.Equal(expected, lists);
        Assert.Contains("Name   : Leader\nResult : Passed\nDetail : ", screen, StringComparison.Ordinal);
    }

    [Fact]
    public void Name_from_Consul_cannot_act_or_break_a_line_in_a_check()
    {
        Set.Consul.Members.Add(Set.Consul.Members[1] with { Name = "one\ntwo##vso[x]", Status = 4 });
        string screen = Shell.Show("& { Get-ConsulPet @kube; Test-ConsulPetSet @kube }");
        Assert.Contains("one two##", screen, StringComparison.Ordinal);
        Assert.DoesNotContain("##vso[", screen, StringComparison.Ordinal);
    }

    [Fact]
    public void List_behaves_as_an_array_but_its_text_has_the_items()
    {
        const string Script = """
            $check = [ConsulPets.ConsulPetSetCheck]@{ PetSet = 'consul'; Name = 'Pods'; Result = 'Failed'; Detail = ''; Target = [string[]]('a', 'bc') }
            $list = $check.Target
            $list.ToString()
            "$list $($list.Count) $($list.Length) $($list[-1]) $($list -contains 'bc') $(($list + 'd').Count) $([string]::Join(',', $list))"
            [Management.Automation.PSSerializer]::Deserialize([Management.Automation.PSSerializer]::Serialize($check)).Target[1]
            """;
        Assert.Equal(["a; bc", "a bc 2 2 bc True 3 a,bc", "bc"], Texts(Script));
    }

    [Fact]
    public void No_result_has_an_array_of_strings()
    {
        const string Script =
            "[ConsulPets.ConsulPet].Assembly.GetExportedTypes().GetProperties() | "
            + "Where-Object PropertyType -eq ([string[]])";
        Assert.Empty(Texts(Script));
    }

    [Theory]
    [InlineData(0, "0")]
    [InlineData(-12, "-12 B")]
    [InlineData(3500, "+3.5 kB")]
    public void Small_growth_is_not_rounded_to_zero(long bytes, string shown) =>
        Assert.Equal([shown], Texts($"[ConsulPets.Formatting.TableText]::Growth({bytes})"));

    [Fact]
    public void Name_of_a_set_in_place_of_a_snapshot_gets_a_suggestion()
    {
        Assert.EndsWith(
            "-PetSet consul",
            Shell.Run("Measure-ConsulSnapshot consul @kube").Errors[0].ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );
        Shell.Run("1 | Restore-ConsulSnapshot consul @kube -WhatIf");
        Assert.Contains("specify: -PetSet consul", Shell.Host.Screen, StringComparison.Ordinal);
    }

    private static string ListedProperties(string paragraph)
    {
        MatchCollection labels = Regex.Matches(paragraph, @"^\w+(?= +:)", RegexOptions.Multiline);
        return string.Join(' ', labels.Select(static label => label.Value));
    }

    private string[] Texts(string script) => [.. Shell.Ok(script).Output.Select(static item => item.ToString())];
}
