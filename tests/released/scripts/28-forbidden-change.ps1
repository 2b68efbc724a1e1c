# Since 0.3, as reader
Restart-ConsulPet consul-1 -PetSet consul -Confirm:$false -ErrorVariable problem 2> $null
if ($problem) { exit 4 }
