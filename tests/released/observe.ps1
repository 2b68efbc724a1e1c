# Runs a script, and writes what the rest of a pipeline can depend on to a file, one fact a line.
# It has no try and no trap, because they would change which errors end the script.
param([string] $Script, [string] $Result)
begin {
    $Error.Clear()
    $facts = [Collections.Generic.List[string]]::new()
    $warnings = [Collections.Generic.List[object]]::new()
}
end {
    & $Script 3>&1 | ForEach-Object {
        if ($_ -is [Management.Automation.WarningRecord]) { $warnings.Add($_); Write-Host "WARNING: $_" }
        elseif ($_ -is [string] -or $_ -is [ValueType]) { $facts.Add("prints $_") }
        elseif ($_ -is [Management.Automation.PSCustomObject]) { $facts.Add("selects $($_ | ConvertTo-Json -Compress -EnumsAsStrings)") }
        elseif ($null -ne $_ -and $_.GetType().Namespace -like 'ConsulPets*') { $facts.Add("returns $($_.GetType().Name)") }
    }
}
clean {
    $ids = @($Error | ForEach-Object { ($_ -is [Exception] ? $_.ErrorRecord : $_).FullyQualifiedErrorId } | Select-Object -Unique)
    [array]::Reverse($ids)
    $ids | ForEach-Object { $facts.Add("error $_") }
    $facts.Add("warnings $($warnings.Count)")
    [IO.File]::WriteAllLines($Result, $facts)
}
