#Requires -Version 7.4

# The first step of action.yml, which passes each input in an environment variable.

$ErrorActionPreference = 'Stop'

function Test-Switch([string] $Name, [string] $Value) {
    if ($Value -notin '', 'true', 'false') {
        throw "The input '$Name' must be true or false, but it is '$Value'."
    }
    $Value -eq 'true'
}

function Install-FromSource([string] $Source, [string] $Version) {
    $isRegistered = $Source -in (Get-PSResourceRepository).Name
    $repository = $isRegistered ? $Source : "ConsulPets-$(New-Guid)"
    if (-not $isRegistered) {
        $isFolder = $Source -and (Test-Path -LiteralPath $Source -PathType Container)
        if (-not $isFolder -and $Source -notmatch '^https?://') {
            throw "The input 'source' is not a folder, the address of a feed, or a registered repository: '$Source'. For a .nupkg file, specify its folder."
        }
        Register-PSResourceRepository $repository -Uri ($isFolder ? (Convert-Path -LiteralPath $Source) : $Source)
    }

    try {
        if (-not (Get-InstalledPSResource ConsulPets -Version $Version -ErrorAction Ignore)) {
            Install-PSResource ConsulPets -Version $Version -Repository $repository -TrustRepository -Quiet
        }
    }
    catch {
        throw "Cannot install ConsulPets $Version from '$Source'. Check the inputs 'source' and 'version'. $_"
    }
    finally {
        if (-not $isRegistered) { Unregister-PSResourceRepository $repository }
    }
}

$version = $env:INPUT_VERSION ? $env:INPUT_VERSION : (Import-PowerShellDataFile "$PSScriptRoot/ConsulPets.psd1").ModuleVersion
if ($version -notmatch '^\d+\.\d+\.\d+$') {
    throw "The input 'version' must be one version, such as 1.2.3, but it is '$version'."
}

if ([string]::IsNullOrWhiteSpace($env:INPUT_KUBECONFIG)) {
    throw "The input 'kubeconfig' is empty. Check the name of the secret, and that this workflow can read it. To use the cluster of the runner, omit the input."
}

if ([string]::IsNullOrWhiteSpace($env:INPUT_TOKEN)) {
    throw "The input 'token' is empty. Check the name of the secret, and that this workflow can read it. If Consul needs no token, omit the input."
}

if ($env:INPUT_TOKEN -ne 'runner') {
    # A pet set does not get a token that belongs to an address, so commands would use its management token instead.
    if ($env:CONSUL_HTTP_ADDR) {
        throw "The input 'token' is for a pet set, so it cannot be used while CONSUL_HTTP_ADDR is set. Set that variable to '' in the 'env' of this step."
    }
    $env:CONSUL_HTTP_TOKEN = $env:INPUT_TOKEN
    $env:CONSUL_HTTP_TOKEN_FILE = $null
}

$gate = @{}
if ($env:INPUT_PET_SET) { $gate.Name = $env:INPUT_PET_SET }
if ($env:INPUT_REPORT_PATH) { $gate.ReportPath = $env:INPUT_REPORT_PATH.Split("`n", [StringSplitOptions] 'RemoveEmptyEntries, TrimEntries') }
if (Test-Switch warning-as-error $env:INPUT_WARNING_AS_ERROR) { $gate.WarningAsError = $true }
if (Test-Switch cold-start $env:INPUT_COLD_START) { $gate.ColdStart = $true }
if (Test-Switch deep $env:INPUT_DEEP) { $gate.Deep = $true }
if ($env:INPUT_SCRIPT -and $gate.Count) {
    throw "The input 'script' cannot be used together with 'pet-set', 'warning-as-error', 'cold-start', 'deep', or 'report-path'. Call Assert-ConsulPetSet in the script instead."
}

Install-FromSource $env:INPUT_SOURCE $version
Import-Module ConsulPets -RequiredVersion $version

$kubeConfigFile = Join-Path $env:RUNNER_TEMP "kubeconfig-$(New-Guid)"
try {
    if ($env:INPUT_KUBECONFIG -ne 'runner') {
        Add-Content $env:GITHUB_OUTPUT "kubeconfig-file=$kubeConfigFile"
        $file = New-Item $kubeConfigFile
        if (-not $IsWindows) { $file.UnixFileMode = 'UserRead, UserWrite' }
        Set-Content $file $env:INPUT_KUBECONFIG
        $env:KUBECONFIG = $kubeConfigFile
    }

    if ($env:INPUT_SCRIPT) {
        & ([scriptblock]::Create($env:INPUT_SCRIPT))
    }
    else {
        Assert-ConsulPetSet @gate
    }
}
finally {
    Remove-Item $kubeConfigFile -ErrorAction Ignore
}
