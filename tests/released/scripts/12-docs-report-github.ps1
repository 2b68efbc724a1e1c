# Since 0.3, as reader, in GitHub
Set-Content $env:KUBECONFIG $env:KUBECONFIG_TEXT
Assert-ConsulPetSet -ReportPath reports/consul.html, reports/consul.xml
