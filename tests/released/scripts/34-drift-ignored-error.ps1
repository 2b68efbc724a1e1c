# Since 0.3, as reader
if (Compare-ConsulPetSet gone -Manifest consul.yaml) { throw 'The cluster differs from Git.' }
'deployed'
