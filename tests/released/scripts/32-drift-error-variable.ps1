# Since 0.1, as reader
$differences = Compare-ConsulPetSet gone -Manifest consul.yaml -ErrorVariable problem 2> $null
if ($problem) { "handled: $($problem[0].FullyQualifiedErrorId)" }
"differences: $(@($differences).Count)"
