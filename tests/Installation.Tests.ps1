#Requires -Modules @{ ModuleName = 'Pester'; ModuleVersion = '5.5' }

# Runs the installation commands of docs/installation.md, the tour, a release, and the GitHub action.
# Each user has a temporary home, and all repositories are local folders.
# The tests depend on their order, because they share one build.

BeforeAll {
    $PSNativeCommandUseErrorActionPreference = $false
    $root = Split-Path $PSScriptRoot
    $version = (Import-PowerShellDataFile "$root/ConsulPets.psd1").ModuleVersion
    $modules = '.local/share/powershell/Modules'
    $clone = "$TestDrive/author/$modules/ConsulPets"
    $package = "$clone/artifacts/ConsulPets.$version.nupkg"

    function Get-DocumentedCommand([string] $Name) {
        $text = Get-Content "$root/README.md", "$root/docs/installation.md" -Raw | Join-String
        $block = [regex]::Match($text, "(?s)<!-- $Name -->\n``````powershell\n(.+?)``````")
        $block.Success | Should -BeTrue
        $block.Groups[1].Value
    }

    # Runs commands in a new PowerShell, and returns its output. Only the author has programs on the path.
    function Invoke-As([string] $User, [string[]] $Command, [string[]] $Shell) {
        $folder = "$TestDrive/$User"
        $null = New-Item "$folder/$modules", "$folder/.config" -ItemType Directory -Force
        Set-Content "$folder/run.ps1" (@('$ErrorActionPreference = "Stop"; Set-Location ~; trap { "$_"; exit 1 }') + $Command)
        $variables = @(
            "HOME=$folder", "XDG_DATA_HOME=$folder/.local/share", "XDG_CACHE_HOME=$folder/.cache", "XDG_CONFIG_HOME=$folder/.config"
            "PATH=$($User -eq 'author' ? $env:PATH : $folder)", 'NO_COLOR=1', 'POWERSHELL_TELEMETRY_OPTOUT=1'
            # The build uses the existing NuGet packages, and leaves no process.
            "DOTNET_CLI_HOME=$($env:DOTNET_CLI_HOME ?? $HOME)", 'UseSharedCompilation=false', 'MSBUILDDISABLENODEREUSE=1'
        )
        $Shell ??= @([Environment]::ProcessPath; if ([Environment]::ProcessPath -like '*/dotnet') { "$PSHOME/pwsh.dll" })
        $output = env -u PSModulePath -u KUBECONFIG -u CONSULPETS_API_KEY @variables @Shell -NoProfile -NonInteractive -File "$folder/run.ps1" 2>&1
        if ($LASTEXITCODE) { throw $output -join "`n" }
        $output
    }

    # Runs a block with the kubeconfig of a new sandbox, and with its Consul image.
    function Use-Sandbox([scriptblock] $Block) {
        $program = Get-Item "$root/src/ConsulPets.Sandbox/bin/*/*/ConsulPets.Sandbox.dll" | Sort-Object LastWriteTime -Bottom 1
        $program | Should -Not -BeNullOrEmpty -Because 'the tests need a build of ConsulPets.sln'
        $consul, $null = dotnet $program consul
        $start = [Diagnostics.ProcessStartInfo]::new('dotnet', [string[]] ($program, 'start', '--quiet', '--until-input-ends'))
        $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
        $sandbox = [Diagnostics.Process]::Start($start)
        try {
            $kubeConfig = $sandbox.StandardOutput.ReadLine()
            $kubeConfig | Should -Exist
            & $Block $kubeConfig "hashicorp/consul:$consul"
        }
        finally {
            $sandbox.StandardInput.Close()
            $sandbox.WaitForExit()
        }
    }

    # Converts a manifest with the installed module, which loads the Engine and needs no cluster.
    function Test-Import([string] $User) {
        $output = Invoke-As $User "(ConvertFrom-PetSetManifest '$root/docs/examples/consul-petset.yml').Kind", '(Get-Module ConsulPets).ModuleBase'
        "$output" | Should -BeLike "*Service StatefulSet $TestDrive/$User/$modules/ConsulPets*"
    }

    function Test-Tour([string] $User) {
        $blocks = [regex]::Matches((Get-Content "$root/docs/tour.md" -Raw), '(?s)```powershell\n(.+?)\n```')
        $commands = $blocks.ForEach{ $_.Groups[1].Value -split '\n' }
        $output = Use-Sandbox {
            param($KubeConfig, $Image)
            Invoke-As $User @(
                "`$env:KUBECONFIG = '$KubeConfig'"
                ". '$root/src/ConsulPets.Sandbox/Demo/session.ps1' -Module ConsulPets -Image $Image"
                '$ConfirmPreference = "None"'
                $commands.ForEach{ "try { . { $_ } | Out-Default } catch { 'Error: ' + `$_ }" }
                '"$((Get-ConsulKey app/color).Value) on $((Get-ConsulRaftPeer consul).Count) peers with $((Get-Module ConsulPets).ModuleBase)"'
            )
        }
        $output -like 'Error: *' -join "`n" | Should -Match "^Error: .*unknown setting 'log_levle'.*$"
        "$output" | Should -BeLike "*blue on 3 peers with $TestDrive/$User/$modules/ConsulPets*"
    }

    # The Git repository contains the working tree, so that the tests see changes that are not committed.
    $address = "$TestDrive/origin.git"
    $git = '-C', $root, "--git-dir=$address", "--work-tree=$root", '-c', 'user.name=Test', '-c', 'user.email=test@example.invalid'
    git init --quiet --bare --initial-branch main $address
    git @git add --all
    git @git commit --quiet --no-verify --no-gpg-sign --message 'Add the working tree'
}

Describe 'A clone that is not built' {
    BeforeAll {
        $unbuilt = "$TestDrive/newcomer/$modules/ConsulPets"
        git clone --quiet $address $unbuilt
    }

    It 'reports what to do next' {
        $commands = 'Import-Module ConsulPets', 'Get-ConsulPetSet', "& '$unbuilt/build.ps1'", "& '$unbuilt/build.ps1' Publish",
        "Register-PSResourceRepository Team `$HOME; & '$unbuilt/build.ps1' Publish -Repository Team",
        "Publish-PSResource '$unbuilt' -Repository Team -SkipModuleManifestValidate"
        $errors = Invoke-As newcomer $commands.ForEach{ "try { $_ } catch { `$_ -replace '\n', ' ' }" }
        $errors[0, 1] | Should -BeLike "*is not built*& '$unbuilt/build.ps1'*"
        $errors[2] | Should -BeLike '*Install the .NET SDK*'
        $errors[3] | Should -BeLike '*Specify its name with -Repository*'
        $errors[4] | Should -BeLike '*run: ./build.ps1 -Task Package'
        $errors[5] | Should -BeLike '*license acceptance requires a license*'
    }
}

Describe 'Installation' {
    It 'builds only the module from a Git address' {
        Invoke-As author "`$address = 'file://$address'", (Get-DocumentedCommand 'install from Git')
        "$clone/tests/*/obj", "$clone/src/ConsulPets.Sandbox/obj" | Should -Not -Exist
        Test-Import author
    }

    It 'runs the tour with the module from Git' -Tag all {
        Test-Tour author
    }

    It 'packages the help unchanged without a project address' {
        # The module is already built.
        $output = Invoke-As author 'function dotnet {}', "& '$clone/build.ps1' Package"
        "$output" | Should -BeLike '*no online help*'
        $help = 'en-US/ConsulPets.dll-Help.xml'
        (Get-FileHash "$clone/artifacts/ConsulPets/$version/$help").Hash | Should -Be (Get-FileHash "$clone/$help").Hash
    }

    It 'publishes the package unchanged, and installs it from that repository' {
        git -C $clone remote set-url origin 'https://someone:secret@example.invalid/team/ConsulPets.git?token=secret'
        $notes = "- It's ‘quoted’, <b> & `$1. See [checks](docs/checks.md) and [more](https://example.invalid/more)."
        Set-Content "$clone/CHANGELOG.md" '## [Unreleased]', '- Newer', "## [$version] - 2026-01-01", $notes, '## [0.0.1]', '- Older'
        $feed = New-Item "$TestDrive/feed" -ItemType Directory
        Invoke-As author "`$feed = '$feed'; Set-Location '$clone'", (Get-DocumentedCommand 'publish')
        (Get-FileHash "$feed/*.nupkg").Hash | Should -Be (Get-FileHash $package).Hash
        (Get-Item $package).Length | Should -BeLessThan 12MB

        Invoke-As colleague "`$feed = '$feed'", (Get-DocumentedCommand 'install from a repository'), 'Import-Module ConsulPets'
        [IO.Compression.ZipFile]::ExtractToDirectory($package, "$TestDrive/content")
        $metadata = ([xml] (Get-Content "$TestDrive/content/ConsulPets.nuspec" -Raw)).package.metadata
        $metadata.projectUrl | Should -Be 'https://example.invalid/team/ConsulPets'
        $metadata.licenseUrl | Should -BeLike '*/MIT'
        $metadata.releaseNotes | Should -Be $notes
        -split $metadata.tags | Should -Contain 'Consul'
    }

    It 'installs the package without the SDK' {
        Invoke-As operator "Copy-Item '$package' .", (Get-DocumentedCommand 'install from a package')
        Test-Import operator
    }

    It 'runs the tour with the package' -Tag all {
        Test-Tour operator
    }

    It 'opens the online help of each command' {
        # PowerShell starts the browser with the program xdg-open on the user's path.
        Set-Content "$TestDrive/operator/xdg-open" '#!/bin/sh', 'echo "$1"'
        chmod +x "$TestDrive/operator/xdg-open"
        $links = Invoke-As operator 'Import-Module ConsulPets; Get-Command -Module ConsulPets | ForEach-Object { Get-Help $_.Name -Online }'
        $pages = Get-ChildItem "$root/docs/cmdlets/*-*.md" | ForEach-Object { "https://example.invalid/team/ConsulPets/blob/HEAD/docs/cmdlets/$($_.Name)" }
        $links | Sort-Object | Should -Be ($pages | Sort-Object)
    }

    It 'installs the same files from the ZIP file' {
        Invoke-As guest "Copy-Item '$clone/artifacts/ConsulPets.zip' .", (Get-DocumentedCommand 'install from a ZIP file'), 'Import-Module ConsulPets'
        $files = Get-ChildItem "$TestDrive/guest/$modules/ConsulPets/$version" -Recurse -File -Name
        'LICENSE', 'en-US/ConsulPets.dll-Help.xml', 'module/rights/operator.yaml' | Should -BeIn $files
        $files | Should -BeIn (Get-ChildItem "$TestDrive/operator/$modules/ConsulPets/$version" -Recurse -File -Name)
    }

    It 'runs the package in PowerShell <Engine>' -Tag all -ForEach @(
        @{ Engine = '7.4'; Runtime = '8.0'; Project = 'PowerShell74' }
        @{ Engine = '7.7'; Runtime = '11.0'; Project = 'PowerShell77' }
    ) {
        $program = "$TestDrive/$Project/program"
        $output = dotnet build "$root/tests/hosts/$Project" --artifacts-path "$TestDrive/$Project" --output $program --disable-build-servers
        $LASTEXITCODE | Should -Be 0 -Because "$output"
        Copy-Item "$program/runtimes/unix/lib/net$Runtime/Modules" $program -Recurse
        $command = "(ConvertFrom-PetSetManifest '$root/docs/examples/consul-petset.yml').Kind"
        Invoke-As operator '"$($PSVersionTable.PSVersion) on .NET $([Environment]::Version)"', $command "$program/$Project" |
            Join-String -Separator ' ' | Should -BeLike "$Engine.* on .NET $Runtime.* Service StatefulSet"
        Invoke-As operator "& '$root/tests/hosts/gates.ps1'" "$program/$Project" |
            Should -BeNullOrEmpty
    }

    Context 'on Windows' -Tag all -Skip:(-not $env:CONSULPETS_TEST_WINDOWS) {
        BeforeAll {
            $work = New-Item "$TestDrive/windows" -ItemType Directory
            Copy-Item $package $work
            $null = openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=user -keyout "$work/user.key" -out "$work/user.crt" 2>&1
            $output = Use-Sandbox {
                param($KubeConfig, $Image)
                # Wine does not match an IP address in a certificate.
                (Get-Content $KubeConfig) -replace '^( +)server: .*', "`$0`n`$1tls-server-name: localhost" | Set-Content (New-Item "$work/.kube/config" -Force)
                Set-Content "$work/run.ps1" @(
                    '$ErrorActionPreference = "Stop"; $ConfirmPreference = "None"; Set-Location $PSScriptRoot'
                    Get-DocumentedCommand 'install from a package'
                    '$env:KUBECONFIG = ".\.kube\config"'
                    ". 'Z:$root/src/ConsulPets.Sandbox/Demo/session.ps1' -Module ConsulPets -Image $Image"
                    '$env:KUBECONFIG = ''".\.kube\config"'''
                    # Wine cannot create the key of a CA.
                    '$PSDefaultParameterValues["New-ConsulPetSet:Insecure"] = $true'
                    Get-DocumentedCommand 'quick start'
                    ". 'Z:$root/tests/hosts/windows.ps1' -Image $Image-b"
                )
                & $env:CONSULPETS_TEST_WINDOWS "$work/run.ps1" | Out-String
                $null = Invoke-As operator "Export-ConsulPetSet consul -Path '$work/linux.yaml' -KubeConfig '$KubeConfig'"
            }
        }

        It 'installs the package, and runs the quick start and an update' {
            $output | Should -Match '(?m)^Windows: True, module in C:.+Documents.+, 3 voters with hashicorp/consul:[0-9.]+-b$'
        }

        It 'serves an unknown user through the local port of an open set only with the switch' {
            $output | Should -Match '(?m)^allows others False: .+another user'
            $output | Should -Match '(?m)^allows others True: hello$'
        }

        It 'saves a snapshot that has the keys' {
            $output | Should -Match '(?m)^keys: greeting$'
        }

        # Wine turns the permissions of a file into a mode, in which the owner's group counts as the owner.
        It 'lets only the owner read <_>' -ForEach 'consul.snap', 'diagnostic.zip' {
            (Get-Item "$work/$_").UnixMode | Should -BeLike '-rw*---'
            (Get-Item "$work/windows.yaml").UnixMode | Should -BeLike '*r--'
        }

        It 'exports the same bytes as Linux' {
            (Get-FileHash "$work/windows.yaml").Hash | Should -Be (Get-FileHash "$work/linux.yaml").Hash
        }

        It 'writes <_> with the same line ends as Linux' -ForEach 'report.html', 'report.xml' {
            Get-Content "$work/$_" -Raw | Should -Not -Match "`r"
        }

        It 'finds the kubeconfig in HOME' {
            $output | Should -Match '(?m)^in HOME: consul$'
        }

        It 'reports a location in the registry' {
            $output | Should -Match "(?m)^The location of 'consul.snap' is not in the file system"
        }

        # Wine cannot load any key.
        It 'reports why the key of a client certificate cannot be used' {
            $output | Should -Match '(?m)cannot be used: the system cannot load the key: .+0x'
        }
    }

    Context 'a release' {
        BeforeAll {
            $artifacts = "$clone/artifacts"
            $gitHub = "$TestDrive/github"
            $gallery = New-Item "$TestDrive/gallery" -ItemType Directory
            $files = "ConsulPets.$version.nupkg", 'ConsulPets.cdx.json', 'ConsulPets.zip', 'SHA256SUMS'

            function Invoke-Release([string] $ApiKey, [switch] $Interrupt) {
                Invoke-As maintainer @(
                    "function gh { & '$root/tests/hosts/gh.ps1' '$gitHub' `$$Interrupt `$args }"
                    "Register-PSResourceRepository Gallery -Uri '$gallery' -Force"
                    "& '$clone/build.ps1' Release -Tag v$version -Repository Gallery -ApiKey '$ApiKey'"
                ) | Out-String
            }

            $null = Invoke-As author "& '$clone/build.ps1' Assets -Tag v$version"
        }

        It 'is refused if the tag does not match the version' {
            $commands = 'Package -Tag v0.0.1', "Release -Tag $version", 'Release'
            $errors = Invoke-As maintainer $commands.ForEach{ "try { & '$clone/build.ps1' $_ } catch { `$_.Exception.Message }" }
            $errors -like "*does not match ModuleVersion $version*" | Should -HaveCount 3
        }

        It 'has an SBOM that lists exactly the libraries in the package' {
            $sbom = Get-Content "$artifacts/ConsulPets.cdx.json" -Raw | ConvertFrom-Json
            $sbom.metadata.component | ForEach-Object { "$($_.name) $($_.version)" } | Should -Be "ConsulPets $version"
            $libraries = Get-ChildItem "$TestDrive/content" -Recurse -Filter *.dll | Where-Object Name -NotLike 'ConsulPets*'
            $sbom.components.name | Sort-Object | Should -Be ($libraries.BaseName | Sort-Object -Unique)
            $restored = (Get-Content "$clone/src/ConsulPets.Engine/bin/Release/*/ConsulPets.Engine.deps.json" -Raw | ConvertFrom-Json -AsHashtable).libraries.Keys
            $sbom.components.ForEach{ "$($_.name)/$($_.version)" } | Should -BeIn $restored
        }

        It 'publishes nothing if an upload fails' {
            { Invoke-Release -ApiKey key -Interrupt } | Should -Throw '*The upload failed*'
            "$gitHub/draft" | Should -Exist
            "$gallery/*" | Should -Not -Exist
        }

        It 'completes an interrupted release, and skips the gallery without a key' {
            Invoke-Release | Should -BeLike '*there is no API key*'
            "$gitHub/draft", "$gallery/*" | Should -Not -Exist
            Get-ChildItem "$gitHub/files" -Name | Should -Be $files
        }

        It 'has checksums that sha256sum accepts' {
            env --chdir "$gitHub/files" LC_ALL=C sha256sum --check --strict SHA256SUMS | Sort-Object | Should -Be $files[0..2].ForEach{ "${_}: OK" }
        }

        It 'has the notes of its version, with links to the tag' {
            Get-Content "$gitHub/notes.md" | Should -Be (
                "- It's ‘quoted’, <b> & `$1. See [checks](https://example.invalid/team/ConsulPets/blob/v$version/docs/checks.md) and [more](https://example.invalid/more)."
            )
        }

        It 'gives the gallery the released package, and not that of a later build' {
            $released = (Get-FileHash $package).Hash
            Set-Content $package 'a later build'
            Invoke-Release -ApiKey key
            (Get-FileHash "$gallery/*.nupkg", "$gitHub/files/*.nupkg").Hash | Should -Be $released, $released
        }

        It 'changes nothing if it is complete' {
            $before = (Get-Item "$gallery/*", "$gitHub/files/*").LastWriteTime
            Invoke-Release -ApiKey key | Should -BeLike "*already has ConsulPets $version*"
            (Get-Item "$gallery/*", "$gitHub/files/*").LastWriteTime | Should -Be $before
        }

        It 'creates the GitHub release and publishes the package in one run' {
            Remove-Item $gitHub, "$gallery/*" -Recurse
            Invoke-Release -ApiKey key
            "$gitHub/draft" | Should -Not -Exist
            Get-ChildItem "$gitHub/files" -Name | Should -Be $files
            (Get-FileHash "$gallery/*.nupkg").Hash | Should -Be (Get-FileHash $package).Hash
        }
    }

    Context 'the GitHub action' {
        BeforeAll {
            $temp = New-Item "$TestDrive/runner-temp" -ItemType Directory

            # Runs the steps of action.yml as a runner does. The default source is the repository that an earlier test published to.
            function Invoke-Action([hashtable] $With) {
                $inputs, $steps = (Get-Content "$root/action.yml" -Raw) -split '(?m)^    - '
                $values = @{ 'inputs.source' = "$TestDrive/feed" }
                [regex]::Matches($inputs, '(?m)^  ([\w-]+):\n(?:    .*\n)*?    default: (.*)').ForEach{ $values["inputs.$($_.Groups[1])"] = "$($_.Groups[2])" }
                $With.Keys.ForEach{ $values["inputs.$_"] = $With[$_] }
                $failure = $null
                foreach ($step in $steps) {
                    if ($failure -and $step -notmatch 'if: always\(\)') { continue }
                    if ($step -match "if: .*&& (\S+) != ''" -and -not $values[$Matches[1]]) { continue }
                    $outputs = New-Item "$TestDrive/outputs" -Force
                    $variables = @{
                        GITHUB_ACTIONS = 'true'; GITHUB_ACTION_PATH = $root; GITHUB_OUTPUT = $outputs; GITHUB_STEP_SUMMARY = "$TestDrive/summary.md"; RUNNER_TEMP = $temp
                    }
                    [regex]::Matches($step, '(\w+): \$\{\{ ([\w.-]+) }}').ForEach{ $variables["$($_.Groups[1])"] = $values["$($_.Groups[2])"] }
                    try {
                        Invoke-As runner @(
                            $variables.Keys.ForEach{ "`$env:$_ = @'`n$($variables[$_])`n'@" }
                            [regex]::Match($step, '(?m)^ +run: \|\n(.+)').Groups[1].Value
                            'if (Test-Path variable:LASTEXITCODE) { exit $LASTEXITCODE }'
                        ) | Out-String | Where-Object Length
                    }
                    catch { $failure ??= $_ }
                    $id = [regex]::Match($step, 'id: (\w+)').Groups[1]
                    Get-Content $outputs | ForEach-Object { $name, $value = $_ -split '=', 2; $values["steps.$id.outputs.$name"] = $value }
                }
                if ($failure) { throw $failure }
            }
        }

        It 'installs the module from a folder, and runs a script with a private kubeconfig' {
            $script = '"module: $((Get-Module ConsulPets).ModuleBase)"', '"$((Get-Item $env:KUBECONFIG).UnixMode) $(Get-Content $env:KUBECONFIG)"'
            $output = Invoke-Action @{ script = $script -join "`n"; kubeconfig = '"$(text)"' }
            $output | Should -BeLike "*module: $TestDrive/runner/$modules/ConsulPets/$version*-rw------- `"`$(text)`"*"
            "$temp/*" | Should -Not -Exist
            Get-Content "$TestDrive/runner/.local/share/PSResourceGet/PSResourceRepository.xml" -Raw | Should -Not -BeLike '*/feed*'
        }

        It 'uses the installed module without a warning, and the kubeconfig of the runner if the input is omitted' {
            Invoke-Action @{ script = '"kubeconfig: [$env:KUBECONFIG]"' } | Should -Be "kubeconfig: []`n"
        }

        It 'fails if the input kubeconfig is empty' {
            { Invoke-Action @{ script = '"ran"'; kubeconfig = '' } } | Should -Throw "*'kubeconfig' is empty*"
        }

        It 'passes the input token to the script, and sets no token if the input is omitted' {
            $script = '"token: [$env:CONSUL_HTTP_TOKEN], set: $(Test-Path Env:CONSUL_HTTP_TOKEN)"'
            Invoke-Action @{ script = $script; token = 'limited' } | Should -Be "token: [limited], set: True`n"
            Invoke-Action @{ script = $script } | Should -Be "token: [], set: False`n"
        }

        It 'installs the module from a registered repository' {
            Remove-Item "$TestDrive/runner/$modules/ConsulPets" -Recurse
            Invoke-As runner "Register-PSResourceRepository Team -Uri '$TestDrive/feed'"
            Invoke-Action @{ source = 'Team'; version = $version; script = '"version $((Get-Module ConsulPets).Version)"' } | Should -BeLike "*version $version*"
        }

        It 'fails, and deletes the kubeconfig, if <case>' -ForEach @(
            @{ case = 'a command fails'; script = '"started"; Get-Item none-such; "continued"' }
            @{ case = 'a program fails'; script = '"started"; /bin/false' }
            @{ case = 'the script exits with a code'; script = '"started"; exit 3' }
            @{ case = 'the runner cancels the job with SIGTERM'; script = '"started"; /bin/sh -c "kill -TERM $PID"; Start-Sleep 20; "continued"' }
            @{ case = 'the runner cancels the job with SIGKILL'; script = '"started"; /bin/sh -c "kill -KILL $PID"; Start-Sleep 20; "continued"' }
        ) {
            $failure = { Invoke-Action @{ script = $script; kubeconfig = 'text' } } | Should -Throw '*started*' -PassThru
            "$failure" | Should -Not -BeLike '*continued*'
            "$temp/*" | Should -Not -Exist
        }

        It 'deletes the kubeconfig if the runner cancels the job with SIGINT' {
            $output = try { Invoke-Action @{ script = '"started"; /bin/sh -c "kill -INT $PID"; Start-Sleep 20'; kubeconfig = 'text' } } catch { "$_" }
            $output | Should -BeLike '*started*'
            "$temp/*" | Should -Not -Exist
        }

        It 'refuses <case>' -ForEach @(
            @{ case = 'a missing source'; with = @{ source = '' }; message = "*'source' is not a folder*" }
            @{ case = 'an empty token'; with = @{ script = '1'; token = '' }; message = "*'token' is empty*" }
            @{ case = 'a range of versions'; with = @{ version = '*' }; message = "*'version' must be*" }
            @{ case = 'a version that the source does not have'; with = @{ version = '0.0.1' }; message = "Cannot install ConsulPets 0.0.1 from '*/feed'*" }
            @{ case = 'a switch that is not true or false'; with = @{ 'cold-start' = 'yes' }; message = "*'cold-start' must be true or false*" }
            @{ case = 'a script with the deep checks'; with = @{ script = '1'; deep = 'true' }; message = '*cannot be used together*' }
            @{ case = 'a script with an input of the health gate'; with = @{ script = '1'; 'pet-set' = 'consul' }; message = '*cannot be used together*' }
        ) {
            { Invoke-Action $with } | Should -Throw $message
        }

        It 'passes a healthy set, and fails for a warning only on request' {
            Use-Sandbox {
                param($KubeConfig, $Image)
                Invoke-As runner "New-ConsulPetSet consul -Replicas 1 -Image $Image -KubeConfig '$KubeConfig'; Wait-ConsulPetSet consul -KubeConfig '$KubeConfig'"
                $with = @{ kubeconfig = Get-Content $KubeConfig -Raw }
                Invoke-Action ($with + @{ 'pet-set' = 'consul'; 'report-path' = "reports/consul.html`nreports/consul.xml`n" }) | Should -BeLike '*::warning*'
                "$TestDrive/summary.md", "$TestDrive/runner/reports/consul.html", "$TestDrive/runner/reports/consul.xml" | Should -Exist
                { Invoke-Action ($with + @{ 'warning-as-error' = 'true' }) } | Should -Throw '*::error*'
                { Invoke-Action ($with + @{ 'pet-set' = 'other' }) } | Should -Throw "*'other'*"
            }
        }
    }
}
