# Since 0.3, as reader
foreach ($name in 'gone', 'consul') {
    $set = Get-ConsulPetSet $name -ErrorVariable problem -ErrorAction SilentlyContinue
    $set ? "$name is $($set.Status)" : "$name failed with $($problem[0].CategoryInfo.Category)"
}
try { Get-ConsulPet -PetSet gone -ErrorAction Stop } catch { "caught $($_.Exception.ErrorId)" }
Assert-ConsulPetSet gone
'not reached'
