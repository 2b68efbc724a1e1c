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
Assets   adds the SBOM, the checksums, and the release notes of this package to the folder artifacts.
Publish  publishes this .nupkg file unchanged.
Release  creates the GitHub release from the folder artifacts. If there is an API key, it also publishes the package.
.PARAMETER Configuration
Specifies the build configuration. Only Release has native images.
.PARAMETER ProjectUri
Specifies the project address in the package. The default is the Git remote, if it uses HTTPS. The package never contains its credentials.
.PARAMETER Tag
Specifies the Git tag of a release, such as v1.2.3. It must match ModuleVersion. The online help links to the pages of this tag.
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
    [ValidateSet('Build', 'Test', 'Pester', 'Package', 'Assets', 'Publish', 'Release')]
    [string[]] $Task = @('Build'),

    [ValidateSet('Debug', 'Release')]
    [string] $Configuration = 'Release',

    [uri] $ProjectUri,

    [string] $Tag,

    [string] $Repository,

    [string] $ApiKey = $env:CONSULPETS_API_KEY
)

$ErrorActionPreference = 'Stop'
$PSNativeCommandUseErrorActionPreference = $true
$root = $PSScriptRoot
$version = (Import-PowerShellDataFile "$root/ConsulPets.psd1").ModuleVersion
$artifacts = Join-Path $root 'artifacts'
$package = Join-Path $artifacts "ConsulPets.$version.nupkg"
$zip = Join-Path $artifacts 'ConsulPets.zip'
$sbom = Join-Path $artifacts 'ConsulPets.cdx.json'
$checksums = Join-Path $artifacts 'SHA256SUMS'
$notesFile = Join-Path $artifacts 'notes.md'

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
    Write-Warning 'The package has no project address and no online help, because this folder has no HTTPS Git remote. To add them, specify -ProjectUri.'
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
    $metadata = [ordered] @{ LicenseUri = 'https://licenses.nuget.org/MIT'; ProjectUri = $address; ReleaseNotes = Get-ReleaseNote }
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

function Add-OnlineHelp([string] $Path) {
    $help = [xml]::new()
    $help.PreserveWhitespace = $true
    $help.Load($Path)
    foreach ($command in $help.helpItems.command) {
        $links = $command.AppendChild($help.CreateElement('command:relatedLinks', $command.NamespaceURI))
        $uri = [Security.SecurityElement]::Escape("$pages/docs/cmdlets/$($command.details.name).md")
        $links.InnerXml = "<maml:navigationLink><maml:linkText>Online version:</maml:linkText><maml:uri>$uri</maml:uri></maml:navigationLink>"
    }
    $help.Save($Path)
}

function Assert-Artifact([string[]] $Path, [string] $CreatedBy) {
    foreach ($file in $Path | Where-Object { -not (Test-Path $_) }) {
        throw "The file '$file' does not exist. To create it, run: ./build.ps1 -Task $CreatedBy"
    }
}

function Publish-GitHubRelease {
    $files = $package, $zip, $sbom, $checksums
    $release = gh release list --limit 1000 --json 'tagName,isDraft' | ConvertFrom-Json | Where-Object tagName -CEQ $Tag
    if (-not $release) {
        gh release create $Tag @files --verify-tag --title "ConsulPets $version" --notes-file $notesFile
    }
    elseif ($release.isDraft) {
        # An interrupted 'gh release create' leaves a draft.
        gh release upload $Tag @files --clobber
        gh release edit $Tag --draft=false
    }
    else {
        # Two builds differ in their bytes, and the repository must get the package that users can verify.
        Write-Host "The GitHub release $Tag already exists. Its files replace those in the folder artifacts."
        Remove-Item $files
        gh release download $Tag --dir $artifacts --clobber
        if (-not (Test-Path $package)) {
            throw "The GitHub release $Tag has no package. Delete the release but keep its tag, then retry."
        }
    }
}

function Publish-Package {
    $key = $ApiKey ? @{ ApiKey = $ApiKey } : @{}
    Publish-PSResource -NupkgPath $package -Repository $Repository @key
}

# Check the requirements first, because a build takes time.
if (($Tag -or $Task -contains 'Release') -and $Tag -cne "v$version") {
    throw "The tag '$Tag' does not match ModuleVersion $version in ConsulPets.psd1. Use the tag v$version, or change ModuleVersion."
}
if ($Task.Where{ $_ -notin 'Publish', 'Release' } -and -not (Get-Command dotnet -ErrorAction Ignore)) {
    throw 'Cannot find dotnet. Install the .NET SDK 10 or later from https://dotnet.microsoft.com/download.'
}
if ($Task -contains 'Release' -and -not (Get-Command gh -ErrorAction Ignore)) {
    throw 'Cannot find gh. Install the GitHub CLI from https://cli.github.com.'
}
$publishes = $Task -contains 'Publish' -or ($Task -contains 'Release' -and $ApiKey)
if (($Task -contains 'Package' -or $publishes) -and -not (Get-Command Compress-PSResource -ErrorAction Ignore)) {
    throw 'Packages need PSResourceGet 1.1 or later. Run this command, then start a new session: Install-PSResource Microsoft.PowerShell.PSResourceGet'
}
if ($publishes -and (-not $Repository -or $Repository -notin (Get-PSResourceRepository).Name)) {
    throw 'Publish needs a registered repository. Specify its name with -Repository. To list the names, run: Get-PSResourceRepository'
}
if ($Task -contains 'Package' -or $Task -contains 'Assets') {
    $address = Get-ProjectAddress
    $pages = "$address/blob/$($Tag ? $Tag : 'HEAD')"
    $manifest = Get-PackageManifest
}

if ($Task -contains 'Build' -and $Task -contains 'Pester') {
    dotnet build "$root/ConsulPets.sln" --configuration $Configuration | Out-Host
}
elseif ($Task -contains 'Build' -or $Task -contains 'Package') {
    # Analyzers do not change the result. .ci/run runs them.
    dotnet build "$root/src/ConsulPets" --configuration $Configuration -p:RunAnalyzers=false | Out-Host
}

if ($Task -contains 'Test') {
    dotnet test "$root/ConsulPets.sln" --configuration $Configuration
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
        Filter     = @{ ExcludeTag = $env:CONSULPETS_TEST_TIER -eq 'all' ? @() : @('all') }
        Output     = @{ Verbosity = 'Detailed' }
        TestResult = @{ Enabled = $true }
    }
}

if ($Task -contains 'Package') {
    $module = Join-Path $artifacts 'ConsulPets'
    $module, $package, $sbom, $checksums, $notesFile | Where-Object { Test-Path $_ } | Remove-Item -Recurse -Force
    $target = New-Item "$module/$version" -ItemType Directory
    foreach ($part in 'module', 'en-US', 'README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md', 'LICENSE', 'docs') {
        Copy-Item "$root/$part" $target -Recurse
    }
    Remove-Item "$target/module/Assert-Built.ps1"
    Set-Content "$target/ConsulPets.psd1" $manifest
    if ($address) {
        Add-OnlineHelp (Join-Path $target 'en-US/ConsulPets.dll-Help.xml')
    }

    Compress-PSResource -Path $target -DestinationPath $artifacts
    Compress-Archive $module $zip -Force
    Get-Item $package, $zip
}

if ($Task -contains 'Assets') {
    Assert-Artifact $package, $zip -CreatedBy Package

    # All libraries in the package are dependencies of the Engine. The source generator is a dependency too, but is not in the package.
    Push-Location $root
    try {
        dotnet dotnet-CycloneDX src/ConsulPets.Engine/ConsulPets.Engine.csproj --exclude-filter Vecc.YamlDotNet.Analyzers.StaticGenerator `
            --disable-package-restore --set-name ConsulPets --set-version $version --spec-version 1.6 --output-format Json `
            --output $artifacts --filename (Split-Path $sbom -Leaf) | Out-Host
    }
    finally {
        Pop-Location
    }

    Get-FileHash $package, $zip, $sbom | ForEach-Object { "$($_.Hash.ToLower())  $(Split-Path $_.Path -Leaf)`n" } | Set-Content $checksums -NoNewline
    $notes = Get-ReleaseNote
    Set-Content $notesFile ($address ? $notes -replace '\]\((?!\w+:|#)', "]($pages/" : $notes)
    Get-Item $sbom, $checksums, $notesFile
}

if ($Task -contains 'Publish') {
    Assert-Artifact $package -CreatedBy Package
    Publish-Package
}

if ($Task -contains 'Release') {
    Assert-Artifact $package, $zip, $sbom, $checksums, $notesFile -CreatedBy "Package, Assets -Tag $Tag"
    Publish-GitHubRelease
    if (-not $ApiKey) {
        Write-Host 'The package is only in the GitHub release, because there is no API key for a repository.'
    }
    elseif (Find-PSResource ConsulPets -Version $version -Repository $Repository -ErrorAction Ignore) {
        Write-Host "The repository '$Repository' already has ConsulPets $version."
    }
    else {
        Publish-Package
    }
}
