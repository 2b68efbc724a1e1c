# The additional permissions for Find-StalePet -Kind Service, Node, Token, or Client, and for Remove-StalePet with these items.
# To prove that a Pod does not exist, the commands list and get the Pods of all namespaces. This shows their specifications, with the values of their variables.
#
# The account also needs reader.yaml to find items, or operator.yaml to remove them, in the namespace of the servers. To add this role, run:
#   kubectl apply -f cleaner.yaml
#   kubectl create clusterrolebinding consulpets-cleaner --clusterrole=consulpets-cleaner --serviceaccount=demo:operator
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: consulpets-cleaner
rules:
  - apiGroups: [""]
    resources: [nodes, pods]
    verbs: [get, list]
