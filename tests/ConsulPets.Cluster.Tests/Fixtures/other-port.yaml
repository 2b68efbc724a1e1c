# Only the configuration file shows the port.
apiVersion: v1
kind: ConfigMap
metadata: { name: consul }
data:
  server.json: '{"ports": {"http": 18500}}'
---
apiVersion: v1
kind: Service
metadata: { name: consul }
spec:
  clusterIP: None
  selector: { app: consul }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: consul }
spec:
  serviceName: consul
  selector:
    matchLabels: { app: consul }
  template:
    metadata:
      labels: { app: consul }
    spec:
      containers:
        - name: consul
          image: CONSUL_IMAGE
          args: [agent, -server, -bootstrap-expect=1, -client=0.0.0.0, -config-dir=/etc/consul]
          volumeMounts:
            - { name: config, mountPath: /etc/consul }
            - { name: data, mountPath: /consul/data }
      volumes:
        - { name: config, configMap: { name: consul } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
