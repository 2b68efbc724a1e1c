# Since 0.3, as auditor, in GitHub
Get-ConsulPetSet consul -AllNamespaces | Assert-ConsulPetSet
'healthy'
