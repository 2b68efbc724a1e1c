# Stands for global.tls, global.acls, and global.gossipEncryption.
secured: false
policyVersion: v1
global:
  image: ""
  imageK8S: ""
server:
  replicas: 3
  bootstrapExpect: null
  updatePartition: 0
  logLevel: info
  storage: 10Gi
  affinity: true
  # Secrets, as with "type: secret" and "load: true".
  extraVolumes: []
