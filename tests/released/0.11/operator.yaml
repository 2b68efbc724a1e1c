# The permissions for all commands of ConsulPets. To use them in the namespace "demo", run:
#   kubectl apply -f operator.yaml
#   kubectl create rolebinding consulpets-operator -n demo --clusterrole=consulpets-operator --serviceaccount=demo:operator
#
# -AllNamespaces needs a ClusterRoleBinding. Without one, the commands also cannot read nodes, namespaces, volumes, and storage classes, and skip those checks.
# The objects of Argo CD and Flux are usually in another namespace: see docs/runbooks/gitops.md.
#
# The role can read all Secrets of its namespaces, because Kubernetes cannot limit a permission to a pattern of names. An account that can use pods/proxy
# or pods/portforward can send any request to Consul. Only ACLs protect Consul from such an account.
# The verb list for Secrets is only needed to read the values and the state of a Helm release.
#
# Enable-ConsulBackup, Test-ConsulSnapshot, Test-ConsulUpgrade, Restore-ConsulSnapshot, Update-ConsulCA, and Repair-ConsulQuorum create Pods or run commands in
# them. With these permissions, an account can use every volume and service account of the namespace. If you do not need these commands, remove the rules for
# batch and pods/exec, and the verbs create and patch for pods. Update-ConsulPetSet then replaces Pods, cannot check new images, and only accepts a new tag of
# the current one.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: consulpets-operator
rules:
  - apiGroups: [""]
    resources: [configmaps, secrets]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [""]
    resources: [endpoints, pods/log]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [list, create]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [persistentvolumeclaims, pods]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/exec, pods/portforward]
    verbs: [get, create]
  - apiGroups: [""]
    resources: [pods/proxy]
    verbs: [get, create, update, delete]
  - apiGroups: [""]
    resources: [pods/resize]
    verbs: [patch]
  - apiGroups: [""]
    resources: [serviceaccounts, services]
    verbs: [get, list, create, patch, delete]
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
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get]
  - apiGroups: [argoproj.io]
    resources: [applications]
    verbs: [list]
  - apiGroups: [batch]
    resources: [cronjobs]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, watch, create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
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
    resources: [ingresses, networkpolicies]
    verbs: [get, list]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings, clusterroles, rolebindings, roles]
    verbs: [get]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list]
