#Requires -Modules @{ ModuleName = 'Pester'; ModuleVersion = '5.5' }

# Tests the module in a real PowerShell. The tests in ConsulPets.Tests have no Utility module and no console.
# If CONSULPETS_TEST_KUBECONFIG is set, some tests run on that cluster.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../ConsulPets.psd1') -Force
    $exported = (Import-PowerShellDataFile (Join-Path $PSScriptRoot '../ConsulPets.psd1')).CmdletsToExport | Sort-Object
    $noCluster = @{ KubeConfig = Join-Path $TestDrive 'none-such' }
}

Describe 'The module in a real shell' {
    It 'is a valid manifest' {
        Test-ModuleManifest (Join-Path $PSScriptRoot '../ConsulPets.psd1') | Should -Not -BeNullOrEmpty
    }

    It 'exports its cmdlets and nothing else' {
        (Get-Command -Module ConsulPets).CommandType | Sort-Object -Unique | Should -Be 'Cmdlet'
        (Get-Module ConsulPets).ExportedCmdlets.Keys | Sort-Object | Should -Be $exported
    }

    It 'keeps its cmdlets when it is imported again by force' {
        Import-Module (Join-Path $PSScriptRoot '../ConsulPets.psd1') -Force
        (Get-Command -Module ConsulPets).Name | Sort-Object | Should -Be $exported
    }

    It 'has help for <Name>' -ForEach (Import-PowerShellDataFile (Join-Path $PSScriptRoot '../ConsulPets.psd1')).CmdletsToExport.ForEach{ @{ Name = $_ } } {
        $help = Get-Help $Name -Full
        $help.Synopsis | Should -Not -BeNullOrEmpty
        $help.examples.example.Count | Should -BeGreaterOrEqual 2
        $help | Out-String -Width 100 | Should -Match 'EXAMPLE 1'
    }

    It 'reports an error with a recommended action' {
        $problem = { Get-ConsulPetSet @noCluster } | Should -Throw -ErrorId 'KubeConfigNotFound,*' -PassThru
        $problem.CategoryInfo.Category | Should -Be 'ObjectNotFound'
        $problem.ErrorDetails.RecommendedAction | Should -Match '-KubeConfig'
    }

    It 'lets no script pass a gate that has failed' {
        & "$PSScriptRoot/hosts/gates.ps1" "$PSScriptRoot/../ConsulPets.psd1" | Should -BeNullOrEmpty
    }

    It 'matches a mock of Test-ConsulService with the filter <Filter>' -ForEach @(
        @{ Item = 'web'; Filter = { $Name -eq 'web' } }
        @{ Item = 'web'; Filter = { $InputObject -eq 'web' } }
        @{ Item = [pscustomobject]@{ Name = 'db'; From = 'web' }; Filter = { $Name -eq 'db' -and $From -eq 'web' } }
        @{ Item = [pscustomobject]@{ Pod = 'shop/web' }; Filter = { $Pod -eq 'shop/web' -and -not $Name } }
        @{ Item = [pscustomobject]@{ Service = 'db' }; Filter = { $InputObject.Service -eq 'db' } }
    ) {
        Mock Test-ConsulService { 'mock' } -ParameterFilter $Filter
        $Item | Test-ConsulService @noCluster -Quiet | Should -BeExactly 'mock'
    }

    It 'reads and writes manifests through the pipeline' {
        $example = Join-Path $PSScriptRoot '../docs/examples/consul-petset.yml'
        $converted = Get-Content $example | ConvertFrom-PetSetManifest
        $converted.Kind | Should -Be 'Service', 'StatefulSet'
        ConvertFrom-PetSetManifest $example -AsYaml -WarningAction Ignore | Set-Content (Join-Path $TestDrive 'new.yml')
        (Get-Item (Join-Path $TestDrive 'new.yml') | ConvertFrom-PetSetManifest).Kind | Should -Be $converted.Kind
        (Get-Content $example -Raw | ConvertFrom-PetSetManifest).Content.spec.replicas | Should -Be 3
    }

    It 'lists a member without the escape codes and logging commands in its name and tags' {
        $text = "a`e]0;title`a ##vso[b]"
        $tags = [Collections.Generic.Dictionary[string, string]]::new()
        $tags['build'] = $text
        $member = [ConsulPets.ConsulMember]@{ Name = $text; Address = '10.0.0.1'; Status = 'Alive'; Tags = $tags }

        $list = $member | Format-List | Out-String

        $list | Should -Match 'Name +: a \]0;title  ## vso\[b\]'
        $list | Should -Match 'Tags +: build=a \]0;title  ## vso\[b\]'
        $member.Name | Should -BeExactly $text
    }

    It 'exports a list as text to CSV, and as a list to JSON' {
        $check = [ConsulPets.ConsulPetSetCheck]@{ PetSet = 'consul'; Name = 'Pods'; Result = 'Failed'; Detail = 'Not ready.'; Target = [string[]]('a', 'b') }

        ($check | ConvertTo-Csv | ConvertFrom-Csv).Target | Should -Be 'a; b'
        ($check, $check | ConvertTo-Json -WarningAction Stop | ConvertFrom-Json)[0].Target | Should -Be 'a', 'b'
        $check | Format-List | Out-String | Should -Match 'Target +: \{a, b\}'
    }

    It 'exports the settings of pet sets without a warning' {
        $set = [ConsulPets.ConsulPetSet]@{ Name = 'consul'; Created = Get-Date; Resources = '{"limits":{"memory":"1Gi"}}' }

        ($set | ConvertTo-Csv)[0] | Should -BeLike '*"Resources","ServerConfig"*'
        ($set, $set | ConvertTo-Json -WarningAction Stop | ConvertFrom-Json)[0].Resources | Should -Be $set.Resources
        $set | Format-List * | Out-String | Should -Match 'ServerConfig'
    }

    It 'exports its types' {
        [ConsulPets.ConsulPetSet].GetProperty('FailureTolerance') | Should -Not -BeNullOrEmpty
    }

    It 'works in parallel runspaces' {
        $ids = 1..4 | ForEach-Object -Parallel {
            Import-Module $using:PSScriptRoot/../ConsulPets.psd1
            try { Get-ConsulPetSet -KubeConfig /none/such -ErrorAction Stop } catch { $_.FullyQualifiedErrorId }
        }
        $ids | Sort-Object -Unique | Should -Be 'KubeConfigNotFound,ConsulPets.Commands.GetConsulPetSetCommand'
    }
}

# The test creates its own pet set. Its Pod does not have to run, so the cluster needs no image.
Describe 'On a cluster' -Skip:(-not $env:CONSULPETS_TEST_KUBECONFIG) {
    BeforeAll {
        $cluster = @{ KubeConfig = $env:CONSULPETS_TEST_KUBECONFIG; Namespace = 'default' }
        $name = "pester-$([guid]::NewGuid().ToString('n').Substring(0, 6))"
        New-ConsulPetSet $name -Replicas 1 -Ephemeral -Insecure @cluster
        $appeared = [Threading.SpinWait]::SpinUntil({ Get-ConsulPet -PetSet $name @cluster }, [timespan]::FromMinutes(1))
    }

    AfterAll { Remove-ConsulPetSet $name @cluster -Confirm:$false }

    It 'lists a pet set and its servers' {
        $appeared | Should -BeTrue
        (Get-ConsulPetSet $name @cluster | Get-ConsulPet).Name | Should -Be "$name-0"
    }

    It 'exports a pet set without differences' {
        $file = Join-Path $TestDrive 'set.yaml'
        Get-ConsulPetSet $name @cluster | Export-ConsulPetSet -Path $file
        # If the servers have not started yet, the command cannot compare the settings of Consul.
        Compare-ConsulPetSet $name $file @cluster -ErrorAction SilentlyContinue -ErrorVariable problems | Should -BeNullOrEmpty
        $problems | Where-Object { "$_" -notmatch 'a part was not compared\. Cannot compare the settings of Consul' } | Should -BeNullOrEmpty
        Get-Content $file -Raw | Should -Match "(?m)^  name: $name$"
    }

    It 'shows tables of at most 100 columns' {
        (Get-ConsulPetSet $name @cluster | Format-Table | Out-String -Width 100) -split "`n" |
            ForEach-Object Length | Measure-Object -Maximum | ForEach-Object Maximum | Should -BeLessOrEqual 100
    }

    It 'reports a server that does not exist' {
        { Get-ConsulPet none-such @cluster -ErrorAction Stop } | Should -Throw -ErrorId 'PetNotFound,*'
    }
}
