# Since 0.4, as cleaner, in GitHub
Set-Content $env:KUBECONFIG $env:KUBECONFIG_TEXT
Find-StalePet consul -Kind Service, Node, Token, Client | Remove-StalePet -Confirm:$false -PassThru | Format-Table Kind, Name, Reason
