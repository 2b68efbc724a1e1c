#Requires -Version 7.4

<#
.SYNOPSIS
Builds, tests, packages, and publishes ConsulPets.
.PARAMETER Task
Specifies the tasks. They always run in this order:

Build    builds the module in this folder.
Test     builds and runs the .NET tests.
Pester   runs the PowerShell tests on the last build of the solution.
Package  builds the module, and creates a .nupkg and a ZIP file in the folder artifacts.
Publish  publishes this .nupkg file unchanged.
.PARAMETER Configuration
Specifies the build configuration. Only Release has native images.
.PARAMETER ProjectUri
Specifies the project address in the package. The default is the Git remote, if it uses HTTPS. The package never contains its credentials.
.PARAMETER Repository
Specifies the registered repository to publish to. To list the names, run Get-PSResourceRepository.
.PARAMETER ApiKey
Specifies the API key of the repository. The default is the environment variable CONSULPETS_API_KEY.
.EXAMPLE
./build.ps1
.EXAMPLE
./build.ps1 -Task Package, Publish -Repository Team
#>
[CmdletBinding()]
param(
    [ValidateSet('Build', 'Test', 'Pester', 'Package', 'Publish')]
    [string[]] $Task = @('Build'),

    [ValidateSet('Debug', 'Release')]
    [string] $Configuration = 'Release',

    [uri] $ProjectUri,

    [string] $Repository,

    [string] $ApiKey = $env:CONSULPETS_API_KEY
)

$ErrorActionPreference = 'Stop'
$PSNativeCommandUseErrorActionPreference = $true
$root = $PSScriptRoot
$version = (Import-PowerShellDataFile "$root/ConsulPets.psd1").ModuleVersion
$artifacts = Join-Path $root 'artifacts'
$package = Join-Path $artifacts "ConsulPets.$version.nupkg"

function Get-ProjectAddress {
    $address = $ProjectUri
    if (-not $address -and (Test-Path "$root/.git") -and (Get-Command git -ErrorAction Ignore)) {
        $remotes = @(git -C $root remote)
        if ($remotes) {
            $address = (git -C $root remote get-url ($remotes -contains 'origin' ? 'origin' : $remotes[0])) -as [uri]
        }
    }

    if ($address -and $address.IsAbsoluteUri -and $address.Scheme -eq 'https') {
        return $address.GetComponents('SchemeAndServer, Path', 'UriEscaped') -replace '(\.git)?/*$'
    }
    if ($ProjectUri) {
        throw 'The project address is not valid. Specify a -ProjectUri that starts with https://.'
    }
    Write-Warning 'The package has no project address, because this folder has no HTTPS Git remote. To add one, specify -ProjectUri.'
}

function Get-ReleaseNote {
    $section = [regex]::Match((Get-Content "$root/CHANGELOG.md" -Raw), "(?ms)^## \[$([regex]::Escape($version))\][^\n]*\n(.*?)(?=^## |\z)")
    $notes = $section.Groups[1].Value.Trim()
    if (-not $notes) {
        throw "CHANGELOG.md has no release notes for version $version. Add the section '## [$version]'."
    }

    # Galleries limit the length of release notes.
    $limit = 10000
    $notes.Length -le $limit ? $notes : $notes.Substring(0, $notes.LastIndexOf([char] "`n", $limit)) + "`n`nFor the other changes, see CHANGELOG.md."
}

# Returns the text of the manifest with the metadata of a package, and without the lines that only a clone needs.
function Get-PackageManifest {
    $metadata = [ordered] @{ LicenseUri = 'https://licenses.nuget.org/MIT'; ProjectUri = Get-ProjectAddress; ReleaseNotes = Get-ReleaseNote }
    switch -Regex -File "$root/ConsulPets.psd1" {
        '# Only in a clone' { }
        '^(?<indent> +)ReleaseNotes +=' {
            foreach ($entry in $metadata.GetEnumerator() | Where-Object Value) {
                $text = [Management.Automation.Language.CodeGeneration]::EscapeSingleQuotedStringContent($entry.Value)
                "{0}{1,-12} = '{2}'" -f $Matches.indent, $entry.Key, $text
            }
        }
        default { $_ }
    }
}

# Check the requirements first, because a build takes time.
if ($Task -ne 'Publish' -and -not (Get-Command dotnet -ErrorAction Ignore)) {
    throw 'Cannot find dotnet. Install the .NET SDK 10 from https://dotnet.microsoft.com/download.'
}
if (($Task -contains 'Package' -or $Task -contains 'Publish') -and -not (Get-Command Compress-PSResource -ErrorAction Ignore)) {
    throw 'Packages need PSResourceGet 1.1 or later. Run this command, then start a new session: Install-PSResource Microsoft.PowerShell.PSResourceGet'
}
if ($Task -contains 'Publish' -and (-not $Repository -or $Repository -notin (Get-PSResourceRepository).Name)) {
    throw 'Publish needs a registered repository. Specify its name with -Repository. To list the names, run: Get-PSResourceRepository'
}
if ($Task -contains 'Package') {
    $manifest = Get-PackageManifest
}

if ($Task -contains 'Build' -and $Task -contains 'Pester') {
    dotnet build "$root/ConsulPets.sln" --configuration $Configuration | Out-Host
}
elseif ($Task -contains 'Build' -or $Task -contains 'Package') {
    # Analyzers do not change the result. They run when you build the solution.
    dotnet build "$root/src/ConsulPets" --configuration $Configuration -p:RunAnalyzers=false | Out-Host
}

if ($Task -contains 'Test') {
    dotnet test "$root/ConsulPets.sln" -m:1 --configuration $Configuration
}

if ($Task -contains 'Pester') {
    # If Pester is not installed, use the one that NuGet restored.
    $pester = Get-Module Pester -ListAvailable | Where-Object Version -ge 5.5 | Select-Object -First 1 -ExpandProperty Path
    if (-not $pester) {
        $packages = (dotnet nuget locals global-packages --list) -replace '^global-packages: '
        $pester = Get-Item (Join-Path $packages 'pester/*/tools/Pester.psd1') | Select-Object -Last 1
    }

    Import-Module $pester
    Invoke-Pester -Configuration @{
        Run        = @{ Path = "$root/tests"; Throw = $true }
        Output     = @{ Verbosity = 'Detailed' }
        TestResult = @{ Enabled = $true }
    }
}

if ($Task -contains 'Package') {
    $module = Join-Path $artifacts 'ConsulPets'
    $module, $package | Where-Object { Test-Path $_ } | Remove-Item -Recurse -Force
    $target = New-Item "$module/$version" -ItemType Directory
    foreach ($part in 'module', 'en-US', 'README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'LICENSE', 'docs') {
        Copy-Item "$root/$part" $target -Recurse
    }
    Remove-Item "$target/module/Assert-Built.ps1"
    Set-Content "$target/ConsulPets.psd1" $manifest

    Compress-PSResource -Path $target -DestinationPath $artifacts
    Compress-Archive $module "$module.zip" -Force
    Get-Item $package, "$module.zip"
}

if ($Task -contains 'Publish') {
    if (-not (Test-Path $package)) {
        throw "The package '$package' does not exist. To create it, run: ./build.ps1 -Task Package"
    }

    $key = $ApiKey ? @{ ApiKey = $ApiKey } : @{}
    Publish-PSResource -NupkgPath $package -Repository $Repository @key
}
