# Since 0.3, as operator
$ErrorActionPreference = 'Stop'
$WarningPreference = 'Stop'

New-ConsulPetSet planned -ServerConfig @{ ports = @{ dns = 8653; serf_wan = 8303 } } -WhatIf
'planned'
