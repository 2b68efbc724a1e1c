# Since 0.3, as operator
Invoke-ConsulApi kv/shop/limit -Method Put -Body 1mb -Confirm:$false
Invoke-ConsulApi 'kv/shop/limit?raw'
