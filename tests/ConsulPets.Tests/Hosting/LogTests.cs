namespace ConsulPets.Tests.Hosting;

/// <summary>The output of a script in a real PowerShell without a terminal, as a CI job has it.</summary>
[Trait(Tier.Trait, Tier.CI)]
public sealed class LogTests : FakeShellTest
{
    [Fact]
    public async Task Log_contains_all_output_before_an_error()
    {
        (string output, string errors) = await RunAsync("Get-ConsulPetSet @kube; 'a text'; throw 'the end'");
        Assert.Matches(@"(?s)\nconsul .*a text.*the end", output + errors);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Progress_has_a_clock_time_and_uses_standard_output_only_in_Azure_Pipelines(bool isAzure)
    {
        Set.Consul.Leader = null;
        const string Options = "consul @kube -TimeoutSeconds 1 -ErrorAction Ignore";
        (string output, string errors) = await RunAsync(
            $"Wait-ConsulPetSet {Options} -For Stable -ProgressAction Ignore; Wait-ConsulPetSet {Options} -For Leader",
            isAzure
        );
        Assert.Matches(
            @"^\[\d\d:\d\d:\d\d\] Waiting until default/consul has a leader: .*no leader",
            isAzure ? output : errors
        );
        Assert.Empty(isAzure ? errors : output);
    }

    [Fact]
    public async Task Command_that_cannot_prompt_names_the_parameter_to_add()
    {
        Set.RecreatesPods = false;
        Set.Cluster.Remove("default", "statefulsets", "consul");
        Array.ForEach(["consul-0", "consul-1", "consul-2"], pod => Set.Cluster.Remove("default", "pods", pod));
        (string output, _) = await RunAsync(
            "foreach ($command in 'Remove-ConsulPetSet', 'New-ConsulPetSet') { try { & $command consul @kube "
                + "-PurgeVolumes } catch { $_.FullyQualifiedErrorId + $_.ErrorDetails.RecommendedAction } }"
        );
        Assert.Matches(@"(ConfirmationRequired.*-Confirm:\$false.*\n){2}", output);
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public async Task Commands_that_read_write_only_their_results_to_standard_output()
    {
        const string Script = """
            $read = {
                Import-Module $env:MODULE
                Test-ConsulPetSet consul
                Test-ConsulPetSet -Namespace empty -ErrorAction Ignore
                Get-ConsulPetSet -Namespace empty
                Test-ConsulService web -ErrorAction Ignore
                Find-StalePet consul -Kind Volume -ProgressAction Ignore
            }
            $env:KUBECONFIG, $env:MODULE = $kube.KubeConfig, $manifest
            @(
                & $read
                "$read" | ForEach-Object -Parallel { Invoke-Expression $_ }
                Start-Job $read | Receive-Job -Wait
                $env:TF_BUILD = 'True'
                & $read
            ) | Where-Object { $_.Name -eq 'Leader' -or -not $_.Name } | ForEach-Object Result | ConvertTo-Json -Compress
            """;
        (string output, _) = await RunAsync($"$manifest = '{Repository.Manifest}'; {Script}");
        Assert.Equal("""["Passed","Passed","Passed","Passed"]""", output.Trim());
    }

    [Fact]
    public async Task Script_can_ask_for_the_verdict()
    {
        (string output, _) = await RunAsync(
            "$null = Test-ConsulPetSet @kube -InformationAction Continue; "
                + "$null = Test-ConsulPetSet @kube -InformationVariable verdict; $verdict.MessageData"
        );
        Assert.Matches(@"^(default/consul .* passed.*\n){2}$", output);
    }

    [Fact]
    public async Task Redirected_information_has_the_lines_about_the_results()
    {
        const string Script = """
            $file = New-TemporaryFile
            $null = Test-ConsulPetSet @kube 6> $file
            $null = & { Test-ConsulPetSet @kube } 6>> $file
            Get-Content $file
            Remove-Item $file
            (Test-ConsulPetSet @kube 6>&1)[0].MessageData
            Test-ConsulPetSet `
                @kube *>&1 | Select-Object -First 1 -ExpandProperty MessageData
            (Find-StalePet consul @kube -Kind Volume 6>&1).MessageData
            """;
        (string output, _) = await RunAsync(Script);
        Assert.Matches(@"^(default/consul .* passed.*\n){4}Searched .*\n$", output);
    }

    [Theory]
    [InlineData("", 0, 1)]
    [InlineData("-InformationAction Continue", 1, 0)]
    [InlineData("-InformationAction Ignore", 0, 0)]
    public async Task Result_of_a_search_appears_once_unless_the_script_silences_it(
        string option,
        int inOutput,
        int inLog
    )
    {
        (string output, string errors) = await RunAsync($"Find-StalePet consul @kube -Kind Volume {option}");
        Assert.Equal((inOutput, inLog), (output.AsSpan().Count("Searched"), errors.AsSpan().Count("Searched")));
    }

    [Fact]
    public async Task Help_names_related_commands_and_offers_no_online_page()
    {
        (string help, _) = await RunAsync("Get-Help Remove-ConsulPetSet | Out-String -Width 200");
        Assert.DoesNotContain("-Online", help, StringComparison.Ordinal);
        Assert.Contains("Suspend-ConsulPetSet", help, StringComparison.Ordinal);
    }

    private Task<(string Output, string Errors)> RunAsync(string script, bool isAzure = false) =>
        RealPowerShell.RunAsync(Server, script, isAzure);
}
