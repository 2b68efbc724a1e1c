using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Services;

/// <summary>Rows into Test-ConsulService, and its results into other commands. 'web' must not call 'pay'.</summary>
public sealed class ServicePipelineTests : FolderTest
{
    private const string Stored =
        "ForEach-Object { [Management.Automation.PSSerializer]::Deserialize("
        + "[Management.Automation.PSSerializer]::Serialize($_)) }";

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Answer("(health|catalog/service)/.*", "[]");
        Answer(
            "(health|catalog)/service/(pay|web)",
            """[{"Node":{"Node":"vm"},"Service":{"ID":"one","Address":"vm.example","Port":80}}]"""
        );
        Answer("catalog/services|discovery-chain/.*|config/.*", "{}");
        Answer(
            "connect/intentions/match",
            """{"pay":[{"SourceName":"web","DestinationName":"pay","Action":"deny"}]}"""
        );
    }

    [Theory]
    [InlineData("Name,From\npay,web\n,", false)]
    [InlineData("Name,From\n,\npay ,", true)]
    [InlineData("Name,From\n,", false)]
    [InlineData("Name,From\npay,web ", false)]
    [InlineData("Name,Pod\npay,\n,shop/gone", false)]
    [InlineData("Service,PetSet\npay,\nweb,consul ", true)]
    [InlineData("Name,Owner ,Name; long,Source,Service,Result\npay,web,Payments,helm,gold,Failed", true)]
    [InlineData("Name,From,Source\npay,,web", true)]
    [InlineData("Name,Source\nweb,web", true)]
    [InlineData("Name ,From \npay,web", false)]
    [InlineData("Name ,From \npay,", true)]
    [InlineData("Name,FromPod \npay,shop/gone", false)]
    [InlineData("Name,FromPod\npay,", true)]
    [InlineData("Name,FromPod\npay,\npay,shop/gone ", false)]
    public void Table_gets_one_answer_without_a_warning(string table, bool expected)
    {
        ShellResult result = Shell.Ok($"{Rows(table)} | Test-ConsulService @kube -Quiet");
        Assert.Equal(expected, Assert.Single(result.Output).BaseObject);
        Assert.Empty(result.Warnings);
    }

    [Theory]
    [InlineData("Name,From\u200b\npay,web", "U+200B")]
    [InlineData("Name,FromPod\npay,a/b/c\npay,", "column 'FromPod' of row 1")]
    [InlineData("Name,Source\npay,web", "column 'Source'")]
    [InlineData("Name,Form\npay,new", "column 'Form'")]
    [InlineData("Name;From\npay;web", "-Delimiter")]
    [InlineData("Name,ns\npay,shop", "'shop'")]
    [InlineData("Our services\npay", "'Our services'")]
    [InlineData("Name,From\n,web\npay,", "Row 1")]
    [InlineData("Name,From\npay,\npay,w\u200beb", "column 'From' of row 2 contains the invisible character U+200B")]
    [InlineData("Name,Context\npay,\npay,none-such", "none-such")]
    public void Row_that_cannot_be_checked_closes_the_gate(string table, string cause)
    {
        ShellResult result = Shell.Run($"{Rows(table)} | Test-ConsulService @kube -Quiet");
        Assert.Equal(false, Assert.Single(result.Output).BaseObject);
        Assert.Contains(cause, $"{Assert.Single(result.Errors)}", StringComparison.Ordinal);

        result = Shell.Run(
            $"{Rows(table)} | Test-ConsulService @kube -ErrorAction Ignore | Where-Object Result | Assert-ConsulPetSet"
        );
        Assert.Equal("PetSetCheckFailed", result.ErrorId);
    }

    [Theory]
    [InlineData("Test-ConsulService \"pay`u{a0}\"", @"-Name .*U\+00A0 \(no-break space\)")]
    [InlineData("Test-ConsulService pay -From \"web`t\"", @"-From .*U\+0009 \(tab\)")]
    [InlineData("Test-ConsulService -Pod \"a`u{200b}\"", @"-Pod .*U\+200B")]
    [InlineData("Test-ConsulService pay -From $null", "-From")]
    [InlineData("'pay', $null | Test-ConsulService", "not a valid value")]
    [InlineData("'web' | Test-ConsulService pay", "pipeline")]
    public void Invalid_argument_is_named_and_answers_false(string command, string cause)
    {
        ShellResult result = Shell.Run($"{command} @kube -Quiet");
        Assert.Matches(cause, $"{Assert.Single(result.Errors)}");
        Assert.Equal(false, Assert.Single(result.Output).BaseObject);
    }

    [Theory]
    [InlineData("'web' | Test-ConsulService pay -From { $_ }")]
    [InlineData("[pscustomobject]@{ From = 'web' } | Test-ConsulService pay")]
    [InlineData(
        "[pscustomobject]@{ To = 'pay'; Source = 'web' } | Test-ConsulService -Name { $_.To } -From { $_.Source }"
    )]
    [InlineData("[regex]'pay' | Test-ConsulService -From web")]
    [InlineData("Get-ConsulPetSet @kube | Test-ConsulService pay -From web")]
    [InlineData("Test-ConsulService pay -From web @kube | Test-ConsulService")]
    [InlineData($"Test-ConsulService pay -From web @kube | {Stored} | Test-ConsulService")]
    public void Input_and_parameters_ask_one_question(string command) =>
        Assert.Equal(
            Shell.Ok("Test-ConsulService pay -From web @kube").Output.Select(static check => $"{check}"),
            Shell.Ok($"{command} @kube").Output.Select(static check => $"{check}")
        );

    [Fact]
    public void Result_for_a_Pod_asks_about_that_Pod_again() =>
        Assert.Matches(
            "shop/gone does not exist",
            $"{Shell.Ok("Test-ConsulService -Pod shop/gone @kube | Test-ConsulService").Output[0]}"
        );

    [Theory]
    [InlineData("ForEach-Object { $_ }")]
    [InlineData("Where-Object Result -eq Failed")]
    [InlineData(
        "ForEach-Object { [pscustomobject]@{ Service = 'pay'; From = 'web'; Name = $_.Name; Result = $_.Result } }"
    )]
    [InlineData(Stored)]
    public void Failed_service_fails_the_assertion_and_the_report(string filter)
    {
        string results = $"Test-ConsulService pay -From web @kube | {filter}";
        Shell.Ok($"{results} | Export-ConsulReport -Path '{Folder}/a.xml', '{Folder}/a.md', '{Folder}/a.html'");
        Assert.Matches(@"Intention of service pay from web.*\s+<failure", Read("a.xml"));
        Assert.All(["a.md", "a.html"], file => Assert.Matches("service pay from web.*Failed", Read(file)));
        Assert.Equal("PetSetCheckFailed", Shell.Run($"{results} | Assert-ConsulPetSet").ErrorId);
        Shell.Ok($"{results} | Assert-ConsulPetSet -Except Intention, Upstream");
    }

    [Theory]
    [InlineData("'pay', 'web' | Test-ConsulService @kube")]
    [InlineData($"Test-ConsulPetSet @kube | {Stored}")]
    [InlineData("'consul', 'default/consul', 'con*'")]
    public void Set_is_reported_once(string input)
    {
        Shell.Ok($"{input} | Assert-ConsulPetSet @kube -ReportPath '{Folder}/a.xml'");
        Assert.Single(Regex.Matches(Read("a.xml"), "name=\"Leader of"));
    }

    [Fact]
    public void Piped_check_that_the_assertion_does_not_repeat_counts()
    {
        const string Check =
            "[ConsulPets.ConsulPetSetCheck]@{ PetSet = 'consul'; Name = 'Mesh'; Result = 'Failed'; Detail = 'No.' }";
        Assert.Matches(
            @"default/consul \(Mesh\)",
            $"{Assert.Single(Shell.Run($"{Check} | Assert-ConsulPetSet @kube").Errors)}"
        );
    }

    [Fact]
    public void Piped_results_count_although_the_set_is_named() =>
        Assert.Equal(
            "PetSetCheckFailed",
            Shell.Run("Test-ConsulService nope @kube | Assert-ConsulPetSet consul").ErrorId
        );

    [Fact]
    public void Piped_name_beside_a_named_set_is_an_error() =>
        Assert.NotEmpty(Shell.Run("'other' | Assert-ConsulPetSet consul @kube").Errors);

    [Theory]
    [InlineData("Writes")]
    [InlineData("CA")]
    public void Piped_failure_counts_if_the_repeated_check_sees_less(string name)
    {
        string check =
            $"[ConsulPets.ConsulPetSetCheck]@{{ PetSet = 'consul'; Name = '{name}'; "
            + "Result = 'Failed'; Detail = 'No.' }";

        Assert.Equal("PetSetCheckFailed", Shell.Run($"{check} | Assert-ConsulPetSet @kube").ErrorId);
    }

    [Fact]
    public void Script_can_catch_the_error_of_a_wrong_context_with_Quiet() =>
        Assert.Equal(
            "caught",
            $"{Shell.Run("try { Test-ConsulService pay @kube -Context nope -Quiet } catch { 'caught' }").Output[0]}"
        );

    [Fact]
    public void Row_without_the_name_of_its_set_closes_the_gate()
    {
        string rows = Rows("Name,Namespace\nconsul,default\n,shop");
        Assert.Equal(false, Shell.Run($"{rows} | Test-ConsulPetSet @kube -Quiet").Output[0].BaseObject);
        Assert.Equal("PetSetCheckFailed", Shell.Run($"{rows} | Assert-ConsulPetSet @kube").ErrorId);
    }

    [Fact]
    public void Report_has_the_summary_when_no_service_is_broken()
    {
        Answer("agent/self", "{}");
        Shell.Ok($"'*' | Test-ConsulService @kube | Export-ConsulReport -Path '{Folder}/a.xml', '{Folder}/a.html'");
        Assert.Matches(@"Health of service \*", Read("a.xml"));
        Assert.DoesNotMatch("<failure|<error", Read("a.xml"));
        Assert.Matches("none has a failing check", Read("a.html"));
    }

    [Theory]
    [InlineData("Test-ConsulService", true)]
    [InlineData("@() | Test-ConsulService", false)]
    [InlineData("$null | Test-ConsulService", false)]
    [InlineData("'' | Test-ConsulService", false)]
    [InlineData("Test-ConsulService $null", false)]
    [InlineData("Test-ConsulService @()", false)]
    [InlineData("Test-ConsulService -InputObject $null", false)]
    public void Only_a_call_without_any_input_checks_all_services(string command, bool expected)
    {
        Answer("agent/self", "{}");
        Assert.Equal(expected, Assert.Single(Shell.Run($"{command} @kube -Quiet").Output).BaseObject);
    }

    // The sessions of the tests do not have Import-Csv.
    private static string Rows(string table)
    {
        string[][] lines = [.. table.Split('\n').Select(static line => line.Split(','))];
        return string.Join(", ", lines.Skip(1).Select(FormatRow));

        string FormatRow(string[] cells)
        {
            string properties = string.Join(
                "; ",
                lines[0].Zip(cells, static (header, cell) => $"'{header}' = '{cell}'")
            );
            return $"[pscustomobject]@{{ {properties} }}";
        }
    }

    private void Answer(string path, string body) => Server.On("GET", $".*/v1/({path})", 200, body);
}
