namespace ConsulPets.Tests.Formatting;

/// <summary>Results that a script creates, changes, or loads from a file.</summary>
public sealed class StoredResultTests : FakeShellTest
{
    private const string Start = """
        function Copy-Stored($item) { [Management.Automation.PSSerializer]::Deserialize([Management.Automation.PSSerializer]::Serialize($item, 2)) }
        $values = @{ PetSet = 'consul'; Name = 'Pods'; Result = 'Failed'; Detail = 'It is down.'; Target = [string[]]('a', 'bc') }
        $check = [ConsulPets.ConsulPetSetCheck]$values

        """;

    [Theory]
    [InlineData("'consul-0'")]
    [InlineData("''")]
    [InlineData("7")]
    [InlineData("@()")]
    [InlineData("$null")]
    [InlineData("'a', 1.5, $null")]
    [InlineData("$check.Target + 'y'")]
    [InlineData("Copy-Stored ('a', 'b')")]
    [InlineData("'a', 'b' | ForEach-Object { [psobject]$_ }")]
    [InlineData("[Collections.Generic.List[string]]('a', 'b')")]
    public void List_accepts_what_an_array_of_strings_accepts(string value)
    {
        string[] lists = Texts(
            $$"""
            $value = {{value}}
            $check.Target = $value
            foreach ($list in [string[]]$value, $check.Target, ([ConsulPets.ConsulRevision]@{ Servers = $value }).Servers) { "$($list.Count) $list" }
            """
        );
        Assert.Equal([lists[0], lists[0], lists[0]], lists);
    }

    [Theory]
    [InlineData("$list.Count, $list.Length")]
    [InlineData("$list[0], $list[-1], $list[2], $list[0..1]")]
    [InlineData("($list -contains 'BC'), ('b' -in $list), ($list -join '+'), \"$list\"")]
    public void List_reads_like_an_array(string script) =>
        Assert.Equal(Texts($"$list = $values.Target; {script}"), Texts($"$list = $check.Target; {script}"));

    [Fact]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task List_is_an_array_in_JSON_and_one_cell_in_CSV()
    {
        const string Script =
            "$check | Select-Object Target | ConvertTo-Json -Compress; "
            + "($check | ConvertTo-Csv | ConvertFrom-Csv).Target";

        (string output, _) = await RealPowerShell.RunAsync(Server, Start + Script);

        Assert.Equal(["""{"Target":["a","bc"]}""", "a; bc"], output.Trim().Split(Environment.NewLine));
    }

    [Fact]
    public void List_can_grow() =>
        Assert.Equal(["a; bc; d"], Texts("$check.Target.Add('d'); $check.Target.ToString()"));

    [Theory]
    [InlineData("$check")]
    [InlineData("([pscustomobject]$values)")]
    public void Stored_check_can_be_cast_to_its_type(string check) =>
        Assert.Equal(["a", "bc"], Texts($"([ConsulPets.ConsulPetSetCheck[]](Copy-Stored {check})).Target"));

    [Fact]
    public void Check_with_only_its_public_properties_prints_after_another_type()
    {
        const string Script =
            "& { Get-ConsulPetSet @kube; "
            + "[pscustomobject]($values + @{ PSTypeName = 'Deserialized.ConsulPets.ConsulPetSetCheck' }) }";
        Assert.Contains("It is down.", Shell.Show(Start + Script), StringComparison.Ordinal);
    }

    [Fact]
    public void Stored_revision_prints_its_changes()
    {
        const string Script =
            "Copy-Stored ([ConsulPets.ConsulRevision]@{ Changes = [string[]]'log_level'; "
            + "Servers = [string[]]'consul-0' })";
        Assert.Contains("log_level", Shell.Show(Start + Script), StringComparison.Ordinal);
    }

    // A hidden property is visible after Export-Clixml or a job, and makes Add-Member fail.
    [Fact]
    public void No_property_is_hidden() =>
        Assert.DoesNotContain(
            "IsHidden",
            File.ReadAllText(Repository.PathOf("module", "ConsulPets.Types.ps1xml")),
            StringComparison.Ordinal
        );

    private string[] Texts(string script) => [.. Shell.Ok(Start + script).Output.Select(static item => $"{item}")];
}
