# Since 0.3, as operator
Restart-ConsulPetSet consul
"succeeded: $?"
