using System.Collections;
using System.Management.Automation;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Xml.Linq;

namespace ConsulPets.Tests.Contract;

/// <summary>What users of PowerShell expect from all commands and results.</summary>
public sealed class HabitTests : FakeShellTest
{
    private static Type[] ResultTypes =>
        [
            .. ExportedCommands
                .Cmdlets.SelectMany(static cmdlet => cmdlet.OutputType)
                .Select(static output => output.Type)
                .Where(static type => type.Namespace == nameof(ConsulPets))
                .Distinct(),
        ];

    [Fact]
    public void PetSet_works_wherever_a_set_is_meant() =>
        Assert.All(
            ExportedCommands.Cmdlets.Where(static cmdlet => cmdlet.Parameters.ContainsKey("Namespace")),
            static cmdlet =>
            {
                string[] names =
                [
                    .. cmdlet.Parameters.Values.SelectMany(static item => item.Aliases.Append(item.Name)),
                ];
                bool takesNoSet = cmdlet.Name == "Get-ConsulSnapshotKey" || cmdlet.Noun == "ConsulRelease";
                Assert.True(names.Contains("PetSet") || takesNoSet, cmdlet.Name);
            }
        );

    // An alias for -Name would bind this column, and leave out all others.
    [Fact]
    public void Row_with_the_column_PetSet_creates_no_set_without_its_settings() =>
        Assert.NotEmpty(
            Shell.Run("[pscustomobject]@{ PetSet = 'shop'; Secure = 'true' } | New-ConsulPetSet @kube -WhatIf").Errors
        );

    [Fact]
    public void Name_is_never_short_for_Namespace() =>
        Assert.All(
            ExportedCommands.Cmdlets.Where(static cmdlet => cmdlet.Parameters.ContainsKey("Namespace")),
            static cmdlet => Assert.NotEqual("Namespace", cmdlet.ResolveParameter("Name").Name)
        );

    [Theory]
    [InlineData("Get-ConsulAutopilot")]
    [InlineData("Get-ConsulRaftPeer")]
    [InlineData("Get-ConsulDatacenter")]
    [InlineData("Invoke-ConsulApi status/leader")]
    [InlineData("Set-ConsulAutopilot -MinQuorum 3 -WhatIf")]
    [InlineData("Remove-StalePet -WhatIf")]
    [InlineData("Test-ConsulSnapshot $file")]
    [InlineData("Restore-ConsulSnapshot $file -WhatIf")]
    [InlineData("[pscustomobject]@{ Path = $file; PetSet = 'consul' } | Restore-ConsulSnapshot -WhatIf")]
    public void Name_selects_the_pet_set(string command)
    {
        string file = Repository.PathOf("tests", "ConsulPets.Engine.Tests", "Recorded", "consul-2.1", "snapshot.snap");

        ShellResult result = Shell.Run($"{command} @kube -Name prod", ("file", file));

        Assert.Equal("PetSetNotFound", result.ErrorId);
        Assert.Matches("'default'.*'prod'|'prod'.*'default'", $"{result.Errors[0]}");
    }

    [Fact]
    public void New_set_takes_its_name_from_PetSet() =>
        Assert.Contains(
            "What if: default/shop",
            Shell.Show("New-ConsulPetSet -PetSet shop @kube -WhatIf"),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("New-ConsulPetSet -WhatIf")]
    [InlineData("Test-ConsulSnapshot a.snap")]
    [InlineData("Restore-ConsulSnapshot a.snap -WhatIf")]
    public void Name_and_PetSet_together_are_refused(string command) =>
        Assert.Equal("InvalidArgument", Shell.Run($"{command} @kube -Name shop -PetSet consul").ErrorId);

    [Fact]
    public void No_CSV_cell_is_the_name_of_a_type()
    {
        PropertyInfo[] collections =
        [
            .. ResultTypes
                .SelectMany(static type => type.GetProperties())
                .Where(static property => property.PropertyType.IsInterface || property.PropertyType.IsArray),
        ];

        Assert.NotEmpty(collections);
        Assert.All(collections, static property =>
        {
            object result = RuntimeHelpers.GetUninitializedObject(property.DeclaringType!);
            property.SetValue(result, null);
            Assert.Equal(string.Empty, property.GetValue(result)!.ToString());
        });
        string example = Repository.PathOf("docs", "examples", "consul-petset.yml");
        string script = $"Get-ConsulAutopilot @kube; Get-ConsulMember @kube; ConvertFrom-PetSetManifest '{example}'";
        string cells = string.Join('\n', Shell.Ok(script).Output.SelectMany(GetCollectionCells));
        Assert.Matches(@"consul-0 \(leader\); consul-1(?s:.*)role=consul; (?s:.*)""kind"":""StatefulSet""", cells);
        Assert.DoesNotContain("System.", cells, StringComparison.Ordinal);
    }

    [Fact]
    public void List_in_a_result_has_a_Length_like_an_array() =>
        Assert.Equal("3", $"{Assert.Single(Shell.Ok("(Get-ConsulAutopilot @kube).Servers.Length").Output)}");

    [Fact]
    public void Each_table_of_objects_from_a_cluster_is_grouped_by_context()
    {
        string[] types =
        [
            .. ResultTypes
                .Where(static type => type.GetProperty("Context") is not null)
                .Select(static type => type.FullName!),
        ];
        IEnumerable<XElement> tables = XDocument
            .Load(Repository.PathOf("module", "ConsulPets.Format.ps1xml"))
            .Descendants("View")
            .Where(static view => view.Element("TableControl") is not null)
            .Where(view => types.Contains(view.Descendants("TypeName").Single().Value.Split('#')[0]));

        Assert.NotEmpty(tables);
        Assert.All(tables, static view =>
            Assert.Contains("ContextText", $"{view.Element("GroupBy")}", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("Get-ConsulPetSet", "Namespace: default, context west")]
    [InlineData("Get-ConsulPet", "PetSet: default/consul, datacenter dc1, context west")]
    [InlineData("Get-ConsulMember", "Context: west")]
    public void Table_names_each_context_except_the_current_one(string command, string heading)
    {
        string text = File.ReadAllText(Server.KubeConfig);
        string current = Shell.Ok("(Get-ConsulPetSet @kube).Context").Output.Single().ToString();
        string west = $"- name: west\n  context: {{ cluster: {current}-cluster, user: {current}-user }}\n";
        File.WriteAllText(
            Server.KubeConfig,
            text.Replace("contexts:\n", $"contexts:\n{west}", StringComparison.Ordinal)
        );

        string screen = Shell.Show($"'{current}', 'west' | ForEach-Object {{ {command} @kube -Context $_ }}");

        Assert.Contains(heading, screen, StringComparison.Ordinal);
        Assert.Single(screen.Split('\n'), static line => line.Contains("context", StringComparison.OrdinalIgnoreCase));
        Assert.Matches("in a loop", $"{Shell.Run($"{command} @kube -Context east, west").Errors.Single()}");
    }

    [Theory]
    [InlineData("$backup | Restore-ConsulSnapshot -WhatIf")]
    [InlineData("Restore-ConsulSnapshot -Backup $backup.Name @kube -WhatIf")]
    public void Backup_is_restored_from_Clixml_or_by_its_name(string command)
    {
        const string Copy = """
            $backup = [ConsulPets.ConsulBackup]@{
                Name = 'consul-20270102T162245Z.snap'; PetSet = 'consul'; Namespace = 'default'
                KubeConfig = $kube.KubeConfig
            }
            $xml = [Management.Automation.PSSerializer]::Serialize($backup)
            $backup = [Management.Automation.PSSerializer]::Deserialize($xml)
            """;

        Assert.Matches("What if: default/consul(?s:.*)consul-20270102T162245Z.snap", Shell.Show($"{Copy}\n{command}"));
    }

    [Theory]
    [InlineData("'consul-20270102T162245Z.snap' | Restore-ConsulSnapshot @kube -WhatIf", "InvalidArgument")]
    [InlineData("Get-ConsulSnapshotKey consul-20270102T162245Z.snap @kube", "SnapshotUnreadable")]
    public void Name_of_a_file_is_not_taken_for_a_backup(string command, string errorId) =>
        Assert.Equal(errorId, Shell.Run(command).ErrorId);

    [Fact]
    public void Name_of_a_backup_means_the_namespace_of_each_row()
    {
        Server.On(
            "GET",
            "/apis/batch/v1",
            200,
            """{"resources":[{"name":"cronjobs","kind":"CronJob","namespaced":true}]}"""
        );

        Shell.Run(
            "'first', 'second' | ForEach-Object { [pscustomobject]@{ PetSet = 'consul'; Namespace = $_ } } | "
                + "Get-ConsulSnapshotKey -Backup consul-20270102T162245Z.snap @kube"
        );

        Assert.Contains(Server.Requests, static request => request.Path.Contains("/second/", StringComparison.Ordinal));
    }

    [Fact]
    public void Log_starts_at_a_point_in_time()
    {
        Shell.Run("Get-ConsulPetLog consul @kube -Since ([datetime]::Now.AddHours(-1))");

        Assert.Contains(Server.Requests, static request =>
            request.Query.Contains("sinceSeconds=36", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Except_completes_the_checks_of_services() =>
        Assert.Contains("Discovery", Shell.Complete("Assert-ConsulPetSet -Except D"));

    // Export-Csv writes what ToString returns.
    private static IEnumerable<string?> GetCollectionCells(PSObject result) =>
        result
            .Properties.OfType<PSProperty>()
            .Select(static property => property.Value)
            .OfType<ICollection>()
            .Select(static cell => cell.ToString());
}
