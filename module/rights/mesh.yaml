# The additional permissions to see the whole mesh of consul-k8s: for the check Mesh, Test-ConsulService, Restore-ConsulSnapshot, and Update-ConsulCA.
# Without them, these commands see only the Pods in the namespace of the servers, and say what they have not checked.
# The role shows the specifications of all Pods and their workloads, with the values of their variables.
#
# The account also needs operator.yaml in the namespace of the servers. To add this role, run:
#   kubectl apply -f mesh.yaml
#   kubectl create clusterrolebinding consulpets-mesh --clusterrole=consulpets-mesh --serviceaccount=demo:operator
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: consulpets-mesh
rules:
  - apiGroups: [""]
    resources: [pods, services]
    verbs: [list]
  - apiGroups: [apps]
    resources: [daemonsets, deployments, statefulsets]
    verbs: [list]
  - apiGroups: [consul.hashicorp.com]
    resources: [exportedservices, ingressgateways, jwtproviders, meshes, proxydefaults, terminatinggateways]
    verbs: [list]
  - apiGroups: [consul.hashicorp.com]
    resources: [servicedefaults, serviceintentions, serviceresolvers, servicerouters, servicesplitters]
    verbs: [list]
  - apiGroups: [consul.hashicorp.com]
    resources: [controlplanerequestlimits, peeringacceptors, peeringdialers, ratelimits, samenessgroups]
    verbs: [list]
  # These only explain why a Pod has no sidecar.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    verbs: [list]
