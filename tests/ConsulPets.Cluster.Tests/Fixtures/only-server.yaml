apiVersion: apps/v1
kind: StatefulSet
metadata: { name: consul }
spec:
  serviceName: consul
  replicas: 1
  selector: { matchLabels: { app: consul } }
  template:
    metadata: { labels: { app: consul } }
    spec:
      containers:
        - name: consul
          image: CONSUL_IMAGE
          command: [consul, agent, -server, -bootstrap-expect=1, -data-dir=/consul/data, -client=0.0.0.0]
          volumeMounts: [{ name: data, mountPath: /consul/data }]
          envFrom: [{ secretRef: { name: settings } }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
