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
  # Stands for server.extraConfig.
  settings: {}
  storageClass: null
# Stands for the Job for ACLs, and for a Deployment. A text is the shell command of that Deployment.
components: false
# A shell command for a hook that runs after each upgrade.
hook: ""
# The name of an API group, for a definition that stores the last of these versions.
definition:
  group: ""
  versions: [v1alpha1]
