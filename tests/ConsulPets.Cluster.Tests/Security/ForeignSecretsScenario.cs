using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>The secrets of one cluster do not reach another one.</summary>
public sealed class ForeignSecretsScenario
{
    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Tokens_reach_only_the_servers_that_they_are_for(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "foreign");
        using Shell shell = ns.Shell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("prod", $"-Replicas 1 -Acl {ShortTimers}");
        shell.Bootstrap("open", $"-Replicas 1 {ShortTimers}");

        string output = UserScript.Run(
            ns,
            """
            function Show-Error([scriptblock] $Command) { try { $null = & $Command; 'ok' } catch { $_.FullyQualifiedErrorId } }
            $ErrorActionPreference = 'Stop'
            $ConfirmPreference = 'None'
            $env:XDG_DATA_HOME = "$PWD/data"
            $env:CONSUL_HTTP_TOKEN = New-Guid
            "unknown token: $(Show-Error { Set-ConsulKey a 1 -PetSet prod })"
            $null = Connect-ConsulPetSet open -SetEnvironment
            "exported: [$env:CONSUL_HTTP_TOKEN]"
            Disconnect-ConsulPetSet -All

            $env:CONSUL_HTTP_ADDR = 'consul.example:8500'
            Set-ConsulKey a 1 -PetSet prod -WhatIf
            "other address: $(Show-Error { Set-ConsulKey a 1 -PetSet prod })"
            $null = Connect-ConsulPetSet prod
            Set-ConsulKey a 2 -PetSet prod -WhatIf
            "end of the session: $(Disconnect-ConsulPetSet -All)"

            $null = Save-ConsulSnapshot prod -Path prod.snap
            Set-ConsulKey a 2 -PetSet prod
            "key: $(Show-Error { Restore-ConsulSnapshot prod.snap prod -Key a })"
            "copy: $(Show-Error { Restore-ConsulSnapshot prod.snap open -SkipTest }), keys: $(@(Get-ConsulKey * open).Count)"
            "own: $(Show-Error { Restore-ConsulSnapshot prod.snap prod -SkipTest })"
            "allowed: $(Show-Error { Restore-ConsulSnapshot prod.snap open -SkipTest -AllowNoAcl })"
            "here: $((Get-Item *.snap).Name), saved: $((Get-Item data/ConsulPets/snapshots/*.snap).Count)"
            """
        );

        Assert.Contains("unknown token: ConsulPermissionDenied", output, StringComparison.Ordinal);
        Assert.Contains("exported: []", output, StringComparison.Ordinal);
        Assert.Matches("(?s)What if:.*management\\s+token.*other address: ok", output);
        Assert.Matches("(?s)other address: ok.*What if:.*management\\s+token.*end of the session", output);
        Assert.Matches("(?s)key: ok.*copy: SnapshotNeedsAcls.*keys: 0.*own: ok.*allowed: ok", output);
        Assert.Contains("here: prod.snap, saved: 3", output, StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Limited_or_empty_token_never_becomes_the_management_token(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "stronger");
        using Shell shell = ns.Shell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("prod", $"-Replicas 1 -Acl {ShortTimers}");
        shell.Bootstrap("open", $"-Replicas 1 {ShortTimers}");

        string output = UserScript.Run(
            ns,
            """
            function Show-Error([scriptblock] $Command) { try { $null = & $Command; 'ok' } catch { $_.FullyQualifiedErrorId } }
            function Show-Export($Arguments = @{}) {
                $result = Show-Error { Connect-ConsulPetSet prod -SetEnvironment @Arguments }
                "$result, limited: $($env:CONSUL_HTTP_TOKEN -eq $limited)"
            }
            function Show-ChildExport {
                $module = Join-Path (Get-Module ConsulPets).ModuleBase ConsulPets.psd1
                Start-Job {
                    $ErrorActionPreference = 'Stop'
                    Import-Module $using:module
                    try { $null = Connect-ConsulPetSet prod -SetEnvironment 6>$null; 'ok' }
                    catch { $_.FullyQualifiedErrorId }
                } | Receive-Job -Wait -AutoRemoveJob
            }
            $limited = (New-ConsulToken shop prod -ReadKey shop/).Token | ConvertFrom-SecureString -AsPlainText
            $stronger = (New-ConsulToken all prod -WriteKey shop/).Token
            "null: $(Show-Error { Set-ConsulKey a 1 -PetSet prod -Token $unset })"

            $env:CONSUL_HTTP_TOKEN = ''
            "empty: $(Show-Error { Set-ConsulKey a 1 -PetSet prod })"
            "empty gate: $(Show-Error { Assert-ConsulPetSet prod })"
            "empty export: $(Show-Export)"
            "empty, open: $(Show-Error { Set-ConsulKey a 1 -PetSet open })"
            $env:CONSUL_HTTP_ADDR = '127.0.0.1:1'
            "empty, address: $(Show-Error { Set-ConsulKey a 1 -PetSet prod })"
            Remove-Item Env:CONSUL_HTTP_ADDR
            Remove-Item Env:CONSUL_HTTP_TOKEN
            $env:CONSUL_HTTP_TOKEN_FILE = New-Item empty-token
            "empty file: $(Show-Error { Set-ConsulKey a 1 -PetSet prod })"
            $env:CONSUL_HTTP_ADDR = '127.0.0.1:1'
            "empty file, address: $(Show-Error { Set-ConsulKey a 1 -PetSet prod })"
            Remove-Item Env:CONSUL_HTTP_TOKEN_FILE, Env:CONSUL_HTTP_ADDR
            "not set: $(Show-Error { Set-ConsulKey a 1 -PetSet prod })"

            $null = Connect-ConsulPetSet prod
            $env:CONSUL_HTTP_TOKEN = ''
            "empty in a session: $(Show-Error { Set-ConsulKey a 1 -PetSet prod })"
            $env:CONSUL_HTTP_TOKEN = $limited
            "limited in a session: $(Test-ConsulToken -PetSet prod -WriteKey billing/ -Quiet)"
            Disconnect-ConsulPetSet -All

            "own: $(Show-Export)"
            Disconnect-ConsulPetSet -All
            $null = Connect-ConsulPetSet prod -Token $stronger
            "after a session: $(Show-Export)"
            Disconnect-ConsulPetSet -All
            $env:CONSUL_HTTP_ADDR = '127.0.0.1:1'
            "other address: $(Show-Export)"
            "specified: $(Show-Export @{ Token = $limited })"
            "again: $(Show-Export)"
            "child: $(Show-ChildExport)"
            Disconnect-ConsulPetSet -All

            Remove-Item Env:CONSUL_HTTP_TOKEN
            "none: $(Show-Export)"
            "child of none: $(Show-ChildExport)"
            Disconnect-ConsulPetSet -All
            """
        );

        string[] expectedLines =
        [
            "null: InvalidArgument.*",
            "empty: TokenRequired.*",
            "::error .*TokenRequired.*",
            "Checks of .*",
            "empty gate: PetSetCheckFailed",
            "empty export: TokenRequired.*",
            "empty, open: ok",
            "empty, address: TokenRequired.*",
            "empty file: TokenRequired.*",
            "empty file, address: TokenRequired.*",
            "not set: ok",
            "empty in a session: TokenRequired.*",
            "limited in a session: False",
            "own: ok, limited: True",
            "after a session: ok, limited: True",
            "other address: TokenRequired.*, limited: True",
            "specified: ok, limited: True",
            "again: ok, limited: True",
            "child: TokenRequired.*",
            "CONSUL_HTTP_TOKEN now has the management token .*",
            "none: ok, limited: False",
            "(.*\n)?child of none: ok",
        ];
        Assert.True(Regex.IsMatch(output, string.Join('\n', expectedLines)), output);
    }
}
