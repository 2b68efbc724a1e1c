@{
    RootModule           = 'ConsulPets.FloorModule.dll'
    ModuleVersion        = '1.0.0'
    GUID                 = '0f6b3a53-6c55-4f0c-8f4e-9c1c7f1f8c10'
    Description          = 'An almost empty C# module, to compare with.'
    PowerShellVersion    = '7.4'
    CompatiblePSEditions = @('Core')
    FormatsToProcess     = @('FloorModule.Format.ps1xml')
    CmdletsToExport      = @('Get-FloorPod')
    FunctionsToExport    = @()
    VariablesToExport    = @()
    AliasesToExport      = @()
}
