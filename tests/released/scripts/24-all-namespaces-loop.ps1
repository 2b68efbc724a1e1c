# Since 0.3, as auditor, in GitHub
foreach ($set in Get-ConsulPetSet -AllNamespaces -WarningAction Ignore) {
    Assert-ConsulPetSet $set.Name -Namespace $set.Namespace
    $set.Name
}
