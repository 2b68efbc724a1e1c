# Since 0.1, as reader
foreach ($name in 'gone', 'consul') {
    $differences = Compare-ConsulPetSet $name -Manifest consul.yaml
    if (-not $?) { "$name was not compared"; continue }
    "$name has $(@($differences).Count) differences"
}
