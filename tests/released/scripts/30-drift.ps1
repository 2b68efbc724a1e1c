# Since 0.1, as reader
Export-ConsulPetSet consul -Path base -Layout Kustomize | Out-Null
(Get-Content base/statefulset.yaml) -replace 'replicas: 3', 'replicas: 5' | Set-Content base/statefulset.yaml
if ($differences = Compare-ConsulPetSet consul -Manifest base) { $differences | Select-Object Kind, Path, Live, Desired; throw 'The cluster differs from Git.' }
