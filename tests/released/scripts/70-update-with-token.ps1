# Since 0.1, as operator
$env:CONSUL_HTTP_TOKEN = $env:OPERATOR_TOKEN
$image = $env:IMAGE -replace '-b$', '-c'
Update-ConsulPetSet consul -Image $image -Confirm:$false -ErrorAction Stop
(Get-ConsulPetSet consul).Image -eq $image
