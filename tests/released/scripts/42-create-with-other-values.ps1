# Since 0.3, as operator
New-ConsulPetSet consul -Label @{ version = 1.20 } -ErrorVariable problem 2> $null
$problem[0].CategoryInfo.Category
