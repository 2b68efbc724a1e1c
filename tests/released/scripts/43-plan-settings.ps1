# Since 0.3, as operator
$ErrorActionPreference = 'Stop'
$WarningPreference = 'Stop'

New-ConsulPetSet planned -ServerConfig @{ bind_addr = '0.0.0.0'; disable_host_node_id = $false } -WhatIf
New-ConsulPetSet planned -Replicas 1 -ServerConfig @{ node_name = 'only' } -WhatIf
Update-ConsulPetSet consul -ServerConfig @{ bind_addr = '0.0.0.0' } -WhatIf
'planned'
