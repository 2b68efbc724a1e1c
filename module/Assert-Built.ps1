# Runs when you import a clone. A package does not contain this script.
if (-not [IO.File]::Exists("$PSScriptRoot/bin/ConsulPets.dll")) {
    $clone = Split-Path $PSScriptRoot
    $build = (Join-Path $clone 'build.ps1').Replace("'", "''")
    $message = "This clone of ConsulPets is not built. Install the .NET SDK 10 or later, then run: & '$build'"
    throw [Management.Automation.ErrorRecord]::new([InvalidOperationException]::new($message), 'ModuleNotBuilt', 'NotInstalled', $clone)
}
