# Since 0.1, as reader
ConvertFrom-PetSetManifest consul.yaml | Select-Object Kind, Name
ConvertFrom-PetSetManifest missing.yaml -ErrorVariable problem 2> $null
$problem.Count
