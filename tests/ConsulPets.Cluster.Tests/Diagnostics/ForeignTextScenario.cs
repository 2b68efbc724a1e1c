using System.Management.Automation.Language;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class ForeignTextScenario
{
    // Escape codes except the module's own colors, invisible characters, and logging commands.
    private const string Acts = @"\e(?!\[(0|1|3\d(;1)?|9\d|32;1;3)m)|[\a\u202e]|::error|##(vso)?\[";

    private static readonly string[] Commands =
    [
        "Get-ConsulPetSet text @kube",
        "Get-ConsulPet -PetSet text @kube",
        "Get-ConsulPetEndpoint -PetSet text @kube",
        "Get-ConsulMember -PetSet text @kube",
        "Get-ConsulMember missing -PetSet text @kube",
        "Get-ConsulRaftPeer -PetSet text @kube",
        "Get-ConsulDatacenter -PetSet text @kube",
        "Get-ConsulAutopilot -PetSet text @kube",
        "(Get-ConsulAutopilot -PetSet text @kube).Servers",
        "Get-ConsulPetLog text @kube",
        "Get-ConsulRevision text @kube",
        "Get-ConsulBackup text @kube",
        "Get-ConsulServerCertificate text @kube",
        "Compare-ConsulPetSet text @kube",
        "Find-StalePet text @kube -IntervalSeconds 2",
        "Test-ConsulPetSet text @kube",
        "Test-ConsulQuorum text @kube -Without text-0",
        "Assert-ConsulPetSet text @kube",
        "Export-ConsulPetSet text @kube",
        "Invoke-ConsulApi agent/members -PetSet text @kube",
        "Invoke-ConsulApi agent/members -PetSet text @kube -FullResponse",
        "Invoke-ConsulApi agent/self -PetSet text @kube",
        "Invoke-ConsulApi kv/?keys -PetSet text @kube",
        "Export-ConsulReport text '<folder>/report.md' @kube; [IO.File]::ReadAllText('<folder>/report.md')",
        "Save-ConsulDiagnostic text '<folder>' @kube",
        "Save-ConsulSnapshot text '<folder>' @kube",
        "Measure-ConsulSnapshot -PetSet text @kube",
        "Measure-ConsulSnapshot -PetSet text @kube -Since '<folder>/first.snap'",
        "Compare-ConsulSnapshot '<folder>/first.snap' -PetSet text @kube",
        "Watch-ConsulPetSet text @kube -For Leader",
        "Wait-ConsulPetSet text @kube -For Stable -TimeoutSeconds 1",
        "Restart-ConsulPetSet text @kube -WhatIf",
        "Move-ConsulLeader text @kube -WhatIf",
        "Repair-ConsulQuorum text @kube -WhatIf",
    ];

    [Scenario(ClusterKind.Sandbox)]
    public void Names_annotations_and_logs_stay_text_in_every_command_that_reads(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "text");
        using Shell shell = ns.Shell();
        ns.Api.Create(ns.Fixture("foreign-text.yaml"));
        shell.Ok("Wait-ConsulPetSet text @kube -For Leader -TimeoutSeconds 300");
        string name = shell.One("Get-ConsulMember -PetSet text @kube").Text("Name");
        Assert.StartsWith("\e[35;5m${\n::error::", name, StringComparison.Ordinal);
        shell.Ok($"Save-ConsulSnapshot text '{ns.Folder}/first.snap' @kube");
        shell.Ok(
            "Invoke-ConsulApi catalog/register -Method Put -Body @{ Node = 'a'; Address = '10.0.0.9'; "
                + "Service = @{ Service = $name } } -PetSet text @kube",
            ("name", name)
        );
        shell.Ok("Invoke-ConsulApi 'kv/%23%23vso[x]' -Method Put -Body 1 -PetSet text @kube");
        AssertHarmless(shell, ns);
        Assert.Equal(name, shell.One("Invoke-ConsulApi agent/members -PetSet text @kube").Text("Name"));

        string[] pets = ["text-0", name, "x; Get-Date"];
        var written = new
        {
            replicas = 1,
            partition = 0,
            onDelete = false,
            templateHash = "0",
            firstOrdinal = 0,
        };
        string operation = JsonSerializer.Serialize(
            new
            {
                kind = "Reset",
                run = "1",
                written,
                fromReplicas = 1,
                targetReplicas = 1,
                volumes = "Retain",
                pets,
            }
        );
        var annotations = new Dictionary<string, string> { ["consulpets.io/operation"] = operation };
        ns.Api.Patch("statefulsets", "text", JsonSerializer.Serialize(new { metadata = new { annotations } }));
        AssertHarmless(shell, ns);

        string fix = shell
            .Ok("Test-ConsulPetSet text @kube | Where-Object Fix -like 'Reset-ConsulPet*'")
            .Output[0]
            .Text("Fix");
        var command = (CommandAst)
            Assert.Single(Parser.ParseInput(fix, out _, out _).FindAll(static node => node is CommandAst, true));
        Assert.Equal(pets, (object[])command.CommandElements[1].SafeGetValue());

        // Two servers with the same name make the checks report it.
        ns.Api.Patch("statefulsets", "text", """{"spec":{"replicas":2}}""");
        Wait.Until(
            () => shell.Ok("Get-ConsulPet -PetSet text @kube | Where-Object Ready").Output.Count == 2,
            "the second server does not start"
        );
        AssertHarmless(shell, ns);
    }

    private static void AssertHarmless(Shell shell, TestNamespace ns) =>
        Assert.All(
            Commands.Select(command => command.Replace("<folder>", ns.Folder, StringComparison.Ordinal)),
            command =>
            {
                string screen = shell.Show(
                    $"& {{ $VerbosePreference = 'Continue'; try {{ {command} }} catch {{ $_ }} }} 2>&1 | "
                        + "ForEach-Object { $_.Exception ? \"$($_.FullyQualifiedErrorId): "
                        + "$_ $($_.ErrorDetails.RecommendedAction)\" : $_ }"
                );
                Assert.DoesNotMatch("CommandNotFound|Parameter\\w+,|ParameterNotFound|#ERR", screen);
                Assert.DoesNotMatch(Acts, screen);
            }
        );
}
