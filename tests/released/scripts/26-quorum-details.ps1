# Since 0.1, as reader
Test-ConsulQuorum consul -Without consul-0, consul-1 -Detailed | Select-Object Answer, Voters, HealthyVotersAfter
if (-not (Test-ConsulQuorum consul -Without consul-0, consul-1)) { exit 3 }
