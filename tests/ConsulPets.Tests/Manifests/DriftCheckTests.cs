namespace ConsulPets.Tests.Manifests;

/// <summary>Compare-ConsulPetSet in a script, where no output means no difference.</summary>
public sealed class DriftCheckTests : FolderTest
{
    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Shell.Set("base", Path.Combine(Folder, "base"));
        Shell.Ok("Export-ConsulPetSet consul -Path $base -Layout Kustomize @kube");
    }

    [Fact]
    public void Kustomization_with_a_namespace_is_compared_with_a_warning()
    {
        AddToKustomization("namespace: default");
        ShellResult same = Shell.Ok("Compare-ConsulPetSet consul $base @kube");
        Assert.Empty(same.Output);
        Assert.Matches("'namespace' in .*kustomization.yaml", Assert.Single(same.Warnings));

        Drift();
        Assert.Equal("spec.serviceName", Shell.Ok("Compare-ConsulPetSet consul $base @kube")[0].Path);
        Assert.Equal("ManifestNotRendered", Shell.Run("New-ConsulPetSet -Manifest $base @kube -WhatIf").ErrorId);
    }

    [Theory]
    [InlineData("namespace: default", "differs")]
    [InlineData("namePrefix: east-", "kubectl kustomize")]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Script_file_exits_with_an_error(string line, string error)
    {
        AddToKustomization(line);
        Drift();
        const string Script = "if (Compare-ConsulPetSet consul -Manifest base) { throw 'differs' }\n'deployed'";
        JobStep step = await JobStep.RunAsync("Other", Folder, Script, ("KUBECONFIG", Server.KubeConfig));
        Assert.Equal(1, step.ExitCode);
        Assert.DoesNotMatch("deployed", step.Output);
        Assert.Matches(error, step.Errors);
    }

    [Theory]
    [InlineData("Compare-ConsulPetSet none $base", "PetSetNotFound")]
    [InlineData("Compare-ConsulPetSet consul", "PetSetNotManaged")]
    [InlineData("Compare-ConsulPetSet consul $base/none.yaml", "ManifestUnreadable")]
    [InlineData("Compare-ConsulPetSet consul none:/a.yaml", "DriveNotFound")]
    [InlineData("Compare-ConsulPetSet consul -Manifest $null", "InvalidArgument")]
    [InlineData("Compare-ConsulPetSet consul -Manifest ''", "InvalidArgument")]
    [InlineData("Compare-ConsulPetSet consul -Manifest @()", "InvalidArgument")]
    [InlineData("Compare-ConsulPetSet consul -Manifest $base, $null", "InvalidArgument")]
    [InlineData("Compare-ConsulPetSet consul $base -Namespace ''", "InvalidArgument")]
    [InlineData("Compare-ConsulPetSet consul $base -Context none", "ContextNotFound")]
    [InlineData("Compare-ConsulPetSet consul $base -Context none -ErrorAction Stop", "ContextNotFound")]
    [InlineData("Compare-ConsulPetSet none $base -ErrorAction Stop", "PetSetNotFound")]
    [InlineData("'none', 'consul' | Compare-ConsulPetSet -Manifest $base", "PetSetNotFound")]
    public void Impossible_comparison_stops_the_script(string command, string errorId) => AssertStops(command, errorId);

    [Theory]
    [InlineData(401, "KubernetesUnauthorized")]
    [InlineData(403, "KubernetesForbidden")]
    public void Refused_request_stops_the_script(int status, string errorId)
    {
        Server.FailNext(
            int.MaxValue,
            "GET",
            ".*/services",
            status,
            Fakes.KubernetesStatus.Create(status, "Forbidden", "User \"reader\" cannot do this").ToJsonString()
        );
        AssertStops("Compare-ConsulPetSet consul $base", errorId);
    }

    [Theory]
    [InlineData("Service", "services", true)]
    [InlineData("Secret", "secrets", false)]
    public void Unreadable_object_is_no_proof_of_equality(string kind, string plural, bool isError)
    {
        Server.On("GET", $".*/{plural}/extra", static call =>
            call.StatusAsync(403, "Forbidden", "User \"reader\" cannot get resource")
        );
        Shell.Set("extra", $"apiVersion: v1\nkind: {kind}\nmetadata:\n  name: extra\n");
        const string Compare = "Compare-ConsulPetSet consul $base, $extra @kube -ErrorAction Continue";

        Assert.Equal(
            isError,
            Shell
                .Run(Compare)
                .Errors.Any(static error =>
                    error.FullyQualifiedErrorId.StartsWith("ComparisonIncomplete", StringComparison.Ordinal)
                )
        );
        Drift();
        ShellResult drifted = Shell.Ok(Compare);
        Assert.Single(drifted.Output);
        Assert.Contains("'extra'", Assert.Single(drifted.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Other_sets_of_the_pipeline_are_compared_first()
    {
        Drift();
        ShellResult result = Shell.Run(
            "try { 'none', 'consul' | Compare-ConsulPetSet -Manifest $base @kube | "
                + "ForEach-Object Path } catch { 'caught' }"
        );
        Assert.Equal(["spec.serviceName", "caught"], result.Output.Select(static item => item.ToString()));
    }

    [Theory]
    [InlineData("")]
    [InlineData("-ErrorAction Stop")]
    public void Caught_error_has_its_type_and_its_full_ID(string parameter) =>
        Assert.Equal(
            "PetSetNotFound,ConsulPets.Commands.CompareConsulPetSetCommand PetSetNotFound ObjectNotFound",
            Shell
                .Ok(
                    $"try {{ Compare-ConsulPetSet none @kube {parameter} }} catch [ConsulPets.ConsulPetsException] "
                        + "{ $_.FullyQualifiedErrorId, $_.Exception.ErrorId, $_.CategoryInfo.Category -join ' ' }"
                )
                .Output.Single()
                .ToString()
        );

    [Theory]
    [InlineData("Continue", 1)]
    [InlineData("SilentlyContinue", 1)]
    [InlineData("Ignore", 0)]
    public void Script_that_handles_errors_itself_continues(string action, int errors) =>
        Assert.Equal(
            errors,
            Shell
                .Run($"Compare-ConsulPetSet none @kube -ErrorAction {action} -ErrorVariable failed; $failed.Count")
                .Output.Single()
                .BaseObject
        );

    [Theory]
    [InlineData("Compare-ConsulPetSet none $base @kube -ErrorVariable failed; if ($failed) { 'handled' }")]
    [InlineData("$found = Compare-ConsulPetSet none $base @kube; if (-not $?) { 'handled' }")]
    [InlineData(
        "$found = @(Compare-ConsulPetSet consul missing.yaml @kube -ErrorVariable +failed); if ($failed) { 'handled' }"
    )]
    [InlineData(
        "'none' | ForEach-Object { Compare-ConsulPetSet $_ $base @kube; $ok = $?; if (-not $ok) { 'handled' } }"
    )]
    [InlineData(
        "function Check { Compare-ConsulPetSet none $base @kube | Where-Object Path\n"
            + " if (-not $?) { 'handled' } }\nCheck"
    )]
    [InlineData("Compare-ConsulPetSet consul $base -Context none @kube; if (-not $?) { 'handled' }")]
    [InlineData("Compare-ConsulPetSet none $base @kube || 'handled'")]
    [InlineData("$found = @(Compare-ConsulPetSet none $base @kube); if (-not $?) { 'handled' }")]
    [InlineData(
        "$kube.ErrorVariable = 'failed'; & 'Compare-ConsulPetSet' none $base @kube; if ($failed) { 'handled' }"
    )]
    public void Script_that_looks_for_the_error_continues(string script) =>
        Assert.Equal("handled", $"{Assert.Single(Shell.Run(script).Output)}");

    [Theory]
    [InlineData(
        "$ErrorActionPreference = 'Stop'; Compare-ConsulPetSet none $base @kube -ErrorVariable failed; 'deployed'"
    )]
    [InlineData("foreach ($name in 'none', 'consul') { Compare-ConsulPetSet $name $base @kube }; 'deployed'; $?")]
    [InlineData("Compare-ConsulPetSet none $base @kube; 'deployed'; $?")]
    [InlineData("if (Compare-ConsulPetSet none $base @kube) { throw 'differs' }; $?")]
    [InlineData(
        "$found = Compare-ConsulPetSet none $base @kube; if (-not $found) { Write-Output deployed; "
            + "if (-not $?) { 'failed' } }"
    )]
    [InlineData("Compare-ConsulPetSet none $base @kube; Write-Output deployed && $?")]
    [InlineData("$count = @(Compare-ConsulPetSet none $base @kube).Count; if ($?) { 'deployed' }")]
    [InlineData("$found = @(Compare-ConsulPetSet none $base @kube) | Where-Object Path; if ($?) { 'deployed' }")]
    [InlineData(
        "$PSDefaultParameterValues = @{ '*:ErrorVariable' = '+all' }; "
            + "Compare-ConsulPetSet none $base -KubeConfig $kube.KubeConfig; 'deployed'"
    )]
    public void Script_that_would_miss_the_error_stops(string script) => Assert.Empty(Shell.Run(script).Output);

    private void AssertStops(string command, string errorId)
    {
        ShellResult result = Shell.Run($"if ({command} @kube) {{ throw 'differs' }}; 'deployed'");
        Assert.Empty(result.Output);
        Assert.Equal(errorId, result.ErrorId);
    }

    private void AddToKustomization(string line) =>
        File.AppendAllLines(Path.Combine(Folder, "base", "kustomization.yaml"), [line]);

    private void Drift() => Set.Change(static set => set["spec"]!["serviceName"] = "other");
}
