@{
    RootModule           = 'module/bin/ConsulPets.dll'
    NestedModules        = @(
        'module/Assert-Built.ps1' # Only in a clone.
        'module/Assert-OneCopy.ps1'
        'module/ConsulPets.Views.psd1'
    )
    # The only place that sets the version. Directory.Build.props reads it.
    ModuleVersion        = '0.10.0'
    GUID                 = '6d0a3c0e-5a3b-4c0e-9e1f-2b7c1f6f4a58'
    Author               = 'ConsulPets contributors'
    CompanyName          = 'ConsulPets'
    Copyright            = '(c) ConsulPets contributors. MIT License.'
    Description          = 'Runs HashiCorp Consul servers on Kubernetes and changes them without losing quorum.'
    PowerShellVersion    = '7.4'
    CompatiblePSEditions = @('Core')
    CmdletsToExport      = @(
        'Assert-ConsulPetSet'
        'Compare-ConsulPetSet'
        'Compare-ConsulSnapshot'
        'Connect-ConsulPetSet'
        'ConvertFrom-PetSetManifest'
        'Disable-ConsulBackup'
        'Disconnect-ConsulPetSet'
        'Enable-ConsulBackup'
        'Export-ConsulPetSet'
        'Export-ConsulReport'
        'Find-StalePet'
        'Get-ConsulAutopilot'
        'Get-ConsulBackup'
        'Get-ConsulDatacenter'
        'Get-ConsulKey'
        'Get-ConsulMember'
        'Get-ConsulPet'
        'Get-ConsulPetEndpoint'
        'Get-ConsulPetLog'
        'Get-ConsulPetSet'
        'Get-ConsulRaftPeer'
        'Get-ConsulRevision'
        'Get-ConsulServerCertificate'
        'Get-ConsulService'
        'Get-ConsulSession'
        'Get-ConsulSnapshot'
        'Get-ConsulSnapshotKey'
        'Import-ConsulPetSet'
        'Invoke-ConsulApi'
        'Measure-ConsulSnapshot'
        'Move-ConsulLeader'
        'New-ConsulPetSet'
        'Protect-ConsulPetSet'
        'Remove-ConsulKey'
        'Remove-ConsulPetSet'
        'Remove-ConsulRaftPeer'
        'Remove-StalePet'
        'Repair-ConsulQuorum'
        'Reset-ConsulPet'
        'Resize-ConsulPetSet'
        'Restart-ConsulPet'
        'Restart-ConsulPetSet'
        'Restore-ConsulSnapshot'
        'Resume-ConsulPetSet'
        'Get-ConsulDiagnostic'
        'Save-ConsulDiagnostic'
        'Save-ConsulSnapshot'
        'Set-ConsulAutopilot'
        'Set-ConsulKey'
        'Show-ConsulUI'
        'Suspend-ConsulPetSet'
        'Test-ConsulPetSet'
        'Test-ConsulQuorum'
        'Test-ConsulService'
        'Test-ConsulSnapshot'
        'Test-ConsulUpgrade'
        'Undo-ConsulPetSet'
        'Update-ConsulCA'
        'Update-ConsulGossipKey'
        'Update-ConsulPetSet'
        'Update-ConsulServerCertificate'
        'Wait-ConsulPetSet'
        'Watch-ConsulPetSet'
    )
    FunctionsToExport    = @()
    VariablesToExport    = @()
    AliasesToExport      = @()
    PrivateData          = @{
        PSData = @{
            Tags         = @('Consul', 'Kubernetes', 'StatefulSet', 'PetSet', 'Raft', 'PSEdition_Core', 'Linux', 'Windows', 'MacOS')
            ReleaseNotes = 'See CHANGELOG.md.'
            RequireLicenseAcceptance = $true # Only in a clone, which must not be published. See .github/RELEASING.md.
        }
    }
}
