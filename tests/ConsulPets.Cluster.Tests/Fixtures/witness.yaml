# A client agent without probes. It starts when the class Witness has written its files.
apiVersion: v1
kind: Pod
metadata:
  name: WITNESS_NAME
  labels: { app: witness }
spec:
  hostNetwork: HOST_NETWORK
  dnsPolicy: ClusterFirstWithHostNet
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 10
  containers:
    - name: consul
      image: CONSUL_IMAGE
      command:
        - dumb-init
        - sh
        - -c
        - |
          until [ -e /consul/data/agent.json ]; do sleep 0.2; done
          exec consul agent -config-file=/consul/data/agent.json -bind="$POD_IP"
      env: [{ name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }]
      volumeMounts: [{ name: data, mountPath: /consul/data }]
  volumes: [{ name: data, emptyDir: {} }]
