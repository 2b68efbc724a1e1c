# Runs gates that fail in many forms of script, and prints each case with a wrong result. It needs no cluster.
param([string] $Module = 'ConsulPets')

# The scripts have their own runspace, so that no 'try' of the caller encloses them.
$shell = [powershell]::Create()
$null = $shell.AddCommand('Import-Module').AddArgument($Module).Invoke()

function Test-Script([string] $Script, [string] $Expected) {
    $output = [Collections.Generic.List[string]]::new()
    $shell.Commands.Clear()
    $null = $shell.AddScript('$global:missing = @{ KubeConfig = "none-such" }').Invoke()
    $shell.Commands.Clear()
    try { $shell.AddScript($Script, $true).Invoke($null, $output) } catch { $output.Add('stopped') }
    if ("$output" -notmatch "^($Expected)$") { "$Script => $output" }
}

$errorIds = [ordered]@{
    'Test-ConsulPetSet @missing -Quiet' = 'KubeConfigNotFound,.*TestConsulPetSetCommand'
    'Test-ConsulPetSet -Context "" -Quiet' = 'InvalidArgument,.*TestConsulPetSetCommand'
    'Test-ConsulService web @missing -Quiet' = 'KubeConfigNotFound,.*TestConsulServiceCommand'
    'Test-ConsulUpgrade a b @missing -Quiet' = 'KubeConfigNotFound,.*TestConsulUpgradeCommand'
    '"a", "b" | Test-ConsulUpgrade -Image c @missing -Quiet' = 'KubeConfigNotFound,.*TestConsulUpgradeCommand'
    'Test-ConsulSnapshot a.snap @missing -Quiet' = 'KubeConfigNotFound,.*TestConsulSnapshotCommand'
    'Get-ConsulPetSet @missing | Test-ConsulPetSet -Quiet' = 'KubeConfigNotFound,.*GetConsulPetSetCommand'
    'Test-ConsulPetSet -Session $null -Quiet' = 'ParameterArgumentValidationError,.*TestConsulPetSetCommand'
    'Test-ConsulUpgrade a -Image $null -Quiet' = 'ParameterArgumentValidationError,.*TestConsulUpgradeCommand'
    'Test-ConsulSnapshot -Path $null -Quiet' = 'ParameterArgumentValidationError,.*TestConsulSnapshotCommand'
    'Test-ConsulSnapshot -Backup $null -Quiet' = 'ParameterArgumentValidationError,.*TestConsulSnapshotCommand'
    'Test-ConsulSnapshot $null -Quiet' = 'ParameterArgumentValidationError,.*TestConsulSnapshotCommand'
    'Test-ConsulPetSet "" @missing -Quiet' = 'CannotConvertArgumentNoMessage,.*TestConsulPetSetCommand'
    'Test-ConsulUpgrade "" a @missing -Quiet' = '.*,.*TestConsulUpgradeCommand'
    'Test-ConsulSnapshot a.snap -PetSet "" @missing -Quiet' = 'CannotConvertArgumentNoMessage,.*'
    'Test-ConsulService web -PetSet "" @missing -Quiet' = 'CannotConvertArgumentNoMessage,.*'
    'Assert-ConsulPetSet @missing' = 'PetSetCheckFailed'
    'Assert-ConsulPetSet -Context ""' = 'InvalidArgument'
    'Assert-ConsulPetSet -ReportPath $null' = 'ParameterArgumentValidationError,.*AssertConsulPetSetCommand'
    'Test-ConsulPetSet @missing | Assert-ConsulPetSet' = 'KubeConfigNotFound,.*TestConsulPetSetCommand'
    'Test-ConsulService web -Context "" | Assert-ConsulPetSet' = 'InvalidArgument,.*TestConsulServiceCommand'
}

$formsThatDoNotCatch = @(
    'GATE'
    'try { GATE } finally { }'
    'try { GATE } catch [DivideByZeroException] { }'
    'trap [DivideByZeroException] { continue }; GATE'
    'try { throw } catch { GATE }'
    'try { try { } catch { } finally { GATE } } finally { }'
    'try { function Test-It { GATE } } catch { }; try { Test-It } finally { }'
    'try { & (New-Module { }) { GATE } } finally { }'
    'try { 1 | ForEach-Object { GATE } } finally { }'
    'try { (1).ForEach({ GATE }) } finally { }'
    'try { Invoke-Expression ''GATE'' } finally { }'
    '$ErrorActionPreference = "SilentlyContinue"; GATE'
    'function Test-It { [CmdletBinding()] param() try { GATE } finally { } }; Test-It -ErrorAction Ignore'
    foreach ($action in 'Stop', 'SilentlyContinue', 'Ignore') {
        "`$PSDefaultParameterValues = @{ '*:ErrorAction' = '$action' }; try { GATE } finally { }"
    }
)

$formsThatCatch = @(
    'try { GATE } catch { ID }'
    'try { try { GATE } finally { } } catch [DivideByZeroException] { } catch { ID }'
    'using namespace System.Management.Automation; try { & (New-Module { }) { GATE } } catch [RuntimeException] { ID }'
    'try { GATE } catch [ConsulPets.ConsulPetsException], [Management.Automation.ParameterBindingException] { ID }'
    'function Test-It { GATE }; trap { ID; continue }; Test-It'
    'trap [Exception] { ID; continue }; GATE'
    'function Use-It { [Diagnostics.DebuggerHidden()] param($It) try { & $It } catch { ID } }; Use-It { GATE }'
    'try { & ([scriptblock]::Create(''GATE'')) } catch { ID }'
)

foreach ($command in $errorIds.Keys) {
    $gate = $command -match '-Quiet' ? "if (-not ($command)) { exit 1 }" : $command
    foreach ($form in $formsThatDoNotCatch) {
        Test-Script "'started'; $($form.Replace('GATE', $gate)); 'deployed'" 'started( stopped)?'
    }
    foreach ($form in $formsThatCatch) {
        Test-Script $form.Replace('ID', '$_.FullyQualifiedErrorId').Replace('GATE', $gate) $errorIds[$command]
    }
    if ($command -match 'Test-ConsulSnapshot') {
        Test-Script "if (-not ($command)) { 'deleted' }" 'stopped'
    }
    elseif ($command -match '-Quiet') {
        Test-Script "`$ok = `$true; try { `$ok = $command } finally { }; `$ok" 'False'
        Test-Script "{ try { $command } finally { } }.Invoke()" 'False'
    }
}

Test-Script "if (-not (Test-ConsulService -Pod `$null @missing -Quiet)) { exit 1 }; 'deployed'" ''

# PowerShell ignores an invalid default.
$nullSession = '$PSDefaultParameterValues = @{ "*:Session" = $null }'
Test-Script "$nullSession; Get-ConsulPetSet @missing; `$Error[0].FullyQualifiedErrorId" 'KubeConfigNotFound,.*'

# PowerShell 7.4 does not show the recommended action by itself.
Test-Script "try { Get-ConsulPetSet @missing } catch { [regex]::Matches((`$_ | Out-String), 'Recommendation:').Count }" '1'
