# A server whose node name and log contain quotation marks, escape codes, and the logging commands of GitHub Actions and Azure Pipelines.
apiVersion: v1
kind: Service
metadata:
  name: text
spec:
  clusterIP: None
  selector: { app: text }
  ports: [{ name: http, port: 8500 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: text
spec:
  serviceName: text
  replicas: 1
  selector:
    matchLabels: { app: text }
  template:
    metadata:
      labels: { app: text }
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: consul
          image: CONSUL_IMAGE
          command:
            - sh
            - -c
            - |
              printf '2026-01-02T03:04:05.000Z [ERROR] agent: %s\n' "$N"
              printf '%s\n' '{"@level":"error","@message":"a\u001b[2J\n::error::json\u202eevil","@module":"x\u001b[35;5m"}'
              yes token | head -40000 | tr -d '\n'; echo
              exec consul agent -server -bootstrap-expect=1 -hcl=disable_update_check=true -data-dir=/consul/data -bind=$(POD_IP) -client=0.0.0.0 -node="$N"
          ports: [{ name: http, containerPort: 8500 }]
          env:
            - name: "N"
              # A modern Consul accepts a line break in a node name only inside ${ }.
              value: "\e[35;5m${\n::error::\n##vso[a]}\u2019;`\e]0;title\a ##[error]y"
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
          volumeMounts: [{ name: data, mountPath: /consul/data }]
      volumes: [{ name: data, emptyDir: {} }]
