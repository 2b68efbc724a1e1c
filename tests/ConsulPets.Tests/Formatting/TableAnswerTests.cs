using System.Management.Automation;
using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Formatting;

/// <summary>What tables and errors show about a set with the long names of Helm's chart.</summary>
public sealed class TableAnswerTests() : FakeShellTest(Name)
{
    private const string Name = "consul-consul-server";

    [Theory]
    [InlineData(
        "containerStatuses",
        "{'waiting':{'reason':'CrashLoopBackOff','message':'back-off 5m'}}",
        "CrashLoopBackOff",
        "back-off 5m"
    )]
    [InlineData("containerStatuses", "{'terminated':{'reason':'OOMKilled','exitCode':137}}", "OOMKilled", "code 137")]
    [InlineData(
        "initContainerStatuses",
        "{'waiting':{'reason':'ErrImagePull','message':'not found'}}",
        "Init:ErrImagePull",
        "not found"
    )]
    [InlineData("initContainerStatuses", "{'running':{}}", "Init:0/1", "has not finished")]
    [InlineData("initContainerStatuses", "{'terminated':{'reason':'Completed','exitCode':0}}", "Running", "not ready")]
    public void Server_shows_why_its_Pod_is_not_ready(string list, string state, string status, string message)
    {
        Set.SetReady($"{Name}-1", false);
        Set.Cluster.Change("default", "pods", $"{Name}-1", pod =>
            pod["status"]![list] = JsonNode.Parse($"[{{'name':'consul','state':{state}}}]".Replace('\'', '"'))
        );
        Shell.Host.Columns = 80;

        // A long status continues on the next line.
        Assert.Matches(
            $@"{Name}-1 +False +{status.Replace(":", @":(.*\n +)?", StringComparison.Ordinal)}\s",
            Shell.Show("Get-ConsulPet @kube")
        );
        Assert.Contains(
            message,
            Assert.Single(Texts("(Get-ConsulPet @kube | Where-Object Message).Message")),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Servers_of_all_namespaces_are_listed()
    {
        // This set replaces the one in the default namespace.
        _ = new FakePetSet(Server, 1, "other", "team");
        Assert.Equal(["team"], Texts("(Get-ConsulPet -AllNamespaces @kube).Namespace"));
        Assert.Empty(Texts("Get-ConsulPet -A -PetSet none* @kube"));
        Assert.Equal(["other-0"], Texts("Get-ConsulPet -A -PetSet other @kube"));
        Assert.Equal("PetNotFound", Shell.Run("Get-ConsulPet none -A @kube").ErrorId);
        Assert.Equal("PetSetNotFound", Shell.Run("Get-ConsulPet -PetSet none -A @kube").ErrorId);
    }

    [Theory]
    [InlineData("Get-ConsulPetSet @kube", "$items.Name")]
    [InlineData("Get-ConsulPet @kube", "$items.Name")]
    [InlineData("Get-ConsulMember @kube", "$items.Name")]
    [InlineData("Connect-ConsulPetSet @kube", "$items.PetSet")]
    [InlineData("Find-StalePet @kube -IntervalSeconds 2", "$items.Name; $items.Reason")]
    [InlineData("Test-ConsulPetSet @kube", "$items.Detail")]
    public void Names_and_words_are_not_broken(string command, string values)
    {
        Set.AddStaleMember(12);
        PSObject[] items = [.. Shell.Ok(command).Output];
        string[] texts = [.. Shell.Ok(values, ("items", items)).Output.Select(static value => value.ToString())];
        string narrow = show(80);
        string wide = show(300);
        Assert.All(texts.SelectMany(static text => text.Split(' ')), word =>
            Assert.Contains(word, narrow, StringComparison.Ordinal)
        );
        Assert.All(texts, text => Assert.Contains(text, wide, StringComparison.Ordinal));

        string show(int columns)
        {
            Shell.Host.Columns = columns;
            return Shell.Show(
                "[cultureinfo]::CurrentUICulture = [cultureinfo]::InvariantCulture; $items",
                ("items", items)
            );
        }
    }

    [Theory]
    [InlineData("ConsulPets.ConsulBackup")]
    [InlineData("ConsulPets.ConsulBackup#Uploaded")]
    public void Name_of_a_backup_fits_80_columns(string view)
    {
        const string Backup = $"{Name}-20261228T064629Z.snap";
        Shell.Host.Columns = 80;
        string screen = Shell.Show(
            $"$one = [ConsulPets.ConsulBackup]@{{ Name = '{Backup}'; Series = 'demo/1' }}; "
                + $"$one.PSTypeNames.Insert(0, '{view}'); $one"
        );
        Assert.All([Backup, "demo/1"], text => Assert.Contains(text, screen, StringComparison.Ordinal));
    }

    [Fact]
    public void Servers_that_left_fail_the_check_of_members()
    {
        foreach (int ordinal in new[] { 1, 2 })
        {
            Set.Consul.Members[ordinal] = Set.Consul.Members[ordinal] with { Status = 3 };
            Set.Cluster.Change("default", "pods", Set.PodName(ordinal), static pod =>
                pod["status"]!["containerStatuses"] = new JsonArray()
            );
        }

        Assert.Contains("Members: Failed: Alive in gossip: 1 of 3 servers.", Texts("Test-ConsulPetSet @kube"));
    }

    [Fact]
    public void Checks_that_do_not_apply_are_skipped()
    {
        Assert.Empty(
            "Backups Certificates CA Wan"
                .Split(' ')
                .Except(Texts("(Test-ConsulPetSet @kube | Where-Object Result -eq Skipped).Name"))
        );
        Assert.Equal(["True"], Texts("Test-ConsulPetSet @kube -Quiet"));
    }

    [Theory]
    [InlineData("Get-ConsulPetSet consul-cosnul-server", Name)]
    [InlineData("Restart-ConsulPetSet consul-server", Name)]
    [InlineData("Get-ConsulPet consul-consul-sever-1", $"{Name}-1")]
    [InlineData("Restart-ConsulPet consul-consul-server1", $"{Name}-1")]
    [InlineData($"Move-ConsulLeader {Name} -To server-2", $"{Name}-2")]
    [InlineData($"Get-ConsulPet {Name}-17", "")]
    [InlineData("Get-ConsulPetSet vault", "")]
    public void Mistyped_name_gets_a_suggestion(string command, string meant)
    {
        string message = Assert.Single(Shell.Run($"{command} @kube").Errors).Exception.Message;
        Assert.EndsWith(meant.Length == 0 ? "." : $". Did you mean '{meant}'?", message, StringComparison.Ordinal);
    }

    private string[] Texts(string script) => [.. Shell.Ok(script).Output.Select(static item => item.ToString())];

    [Fact]
    public void Long_log_line_is_shortened_only_in_the_view()
    {
        PSObject entry = Shell
            .Ok(
                "[ConsulPets.ConsulPetLogEntry]@{ PetSet = 'consul'; Pet = 'consul-0'; Container = 'consul'; "
                    + "Message = 'a' * 100000 }"
            )
            .Output[0];

        Assert.InRange(Shell.Show("$entry", ("entry", entry)).Length, 8000, 9000);
        Assert.Equal(100_000, ((string)entry.Properties["Message"].Value).Length);
    }
}
