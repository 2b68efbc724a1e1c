# The permissions for the commands of ConsulPets that only read: Get-*, Find-*, Test-ConsulPetSet, Test-ConsulQuorum, Show-ConsulUI, Wait-*, Watch-*, and sessions.
# Test-ConsulService works with this role too. For Pods in other namespaces, add mesh.yaml.
# Test-ConsulSnapshot, Test-ConsulUpgrade, Get-ConsulBackup -FromVolume, and Get-ConsulSnapshotKey with a backup create Pods, so they need operator.yaml.
# -Deep and -ColdStart create Pods too. With this role, both fail a gate.
# Get-ConsulPet -Usage needs pods/exec, and shows only the limits with this role.
# Without Secrets, Get-ConsulServerCertificate cannot report IsCurrent, and Compare-ConsulPetSet and Get-ConsulDiagnostic cannot read the values of a Helm release.
#
# To use them in the namespace "demo", run:
#   kubectl apply -f reader.yaml
#   kubectl create rolebinding consulpets-reader -n demo --clusterrole=consulpets-reader --serviceaccount=demo:reader
#
# -AllNamespaces needs a ClusterRoleBinding. Without one, the commands also cannot read nodes, namespaces, and storage classes, and skip those checks.
# The objects of Argo CD and Flux are usually in another namespace: see docs/runbooks/gitops.md.
#
# The role cannot read Secrets. For servers with ACLs, specify a read-only Consul token with -Token. It also prevents changes to Consul.
# With a token that can write keys, this role is enough for Set-ConsulKey, Remove-ConsulKey, and Import-ConsulKey.
# Without ACLs, an account that can use pods/proxy or pods/portforward can change Consul.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: consulpets-reader
rules:
  - apiGroups: [""]
    resources: [configmaps, endpoints, pods/log, pods/proxy]
    verbs: [get]
  - apiGroups: [""]
    resources: [events, namespaces]
    verbs: [list]
  - apiGroups: [""]
    resources: [nodes, persistentvolumeclaims, serviceaccounts, services]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
    verbs: [get]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [get]
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
  - apiGroups: [apps]
    resources: [daemonsets, statefulsets]
    verbs: [get, list, watch]
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get]
  - apiGroups: [argoproj.io]
    resources: [applications]
    verbs: [list]
  - apiGroups: [batch]
    resources: [cronjobs]
    verbs: [get, list]
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  - apiGroups: [helm.toolkit.fluxcd.io]
    resources: [helmreleases]
    verbs: [get]
  - apiGroups: [kustomize.toolkit.fluxcd.io]
    resources: [kustomizations]
    verbs: [get]
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [get]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings, clusterroles, rolebindings, roles]
    verbs: [get]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [list]
