apiVersion: apps/v1
kind: DaemonSet
metadata: { name: agent }
spec:
  selector: { matchLabels: { app: agent } }
  template:
    metadata: { labels: { app: agent } }
    spec:
      containers:
        - name: consul
          image: CONSUL_IMAGE
          command: [consul, agent, -data-dir=/consul/data, -client=0.0.0.0, -bind=$(POD_IP), -retry-join=consul]
          env: [{ name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }]
          volumeMounts: [{ name: data, mountPath: /consul/data }]
      volumes: [{ name: data, emptyDir: {} }]
