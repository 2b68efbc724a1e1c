# Since 0.3, as reader, in GitHub
Set-Content $env:KUBECONFIG $env:KUBECONFIG_TEXT
Assert-ConsulPetSet consul
