# Since 0.3, as reader, in Azure
Assert-ConsulPetSet -ReportPath reports/consul.html, reports/consul.xml
