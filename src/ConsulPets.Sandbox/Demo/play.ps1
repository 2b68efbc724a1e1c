# Plays story.ps1: shows its comments, and types and runs its other lines.
param([string] $Module, [string] $Image)

$ErrorActionPreference = 'Stop'
. "$PSScriptRoot/session.ps1" @PSBoundParameters
$PSDefaultParameterValues['*-ConsulPet*:TimeoutSeconds'] = 90
$PSDefaultParameterValues['Find-StalePet:InformationAction'] = 'Continue'
$PSDefaultParameterValues['Find-StalePet:IntervalSeconds'] = 2

# Autopilot promotes servers every 10 seconds. With these settings, a lost server can return before the next round.
$serverConfig = $PSDefaultParameterValues['New-ConsulPetSet:ServerConfig']
$serverConfig.ports = @{ serf_wan = -1 }
$serverConfig.performance.leave_drain_time = '100ms'
$serverConfig.autopilot.server_stabilization_time = '1s'

$keystroke = [Console]::IsOutputRedirected ? 0 : 8

foreach ($line in Get-Content "$PSScriptRoot/story.ps1") {
    if ($line -match '^# ?(?<text>.*)') {
        Write-Host $Matches.text -ForegroundColor Cyan
    }
    elseif ($line) {
        Write-Host 'PS> ' -NoNewline
        foreach ($character in $line.ToCharArray()) {
            Write-Host $character -NoNewline
            Start-Sleep -Milliseconds $keystroke
        }

        Write-Host
        Invoke-Expression $line -OutVariable output | Out-Default
    }
    elseif (-not $output -or $output[-1] -is [string] -or $output[-1] -is [bool]) {
        # PowerShell ends a table with an empty line, but not a simple value.
        Write-Host
    }
}
