---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 8080}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata:
      labels: {app: web}
      annotations: {consul.hashicorp.com/connect-inject: "true", consul.hashicorp.com/connect-service-upstreams: "api:1234"}
    spec:
      serviceAccountName: web
      terminationGracePeriodSeconds: 5
      containers:
        - {name: web, image: "busybox:latest", imagePullPolicy: IfNotPresent, command: [httpd, -f, -p, "8080", -h, /tmp], ports: [{containerPort: 8080}]}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: api}
---
apiVersion: v1
kind: Service
metadata: {name: api}
spec: {selector: {app: api}, ports: [{port: 8080}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata:
      labels: {app: api}
      annotations: {consul.hashicorp.com/connect-inject: "true"}
    spec:
      serviceAccountName: api
      nodeSelector: {kubernetes.io/hostname: node-1}
      terminationGracePeriodSeconds: 5
      containers:
        - {name: api, image: "busybox:latest", imagePullPolicy: IfNotPresent, command: [httpd, -f, -p, "8080", -h, /tmp], ports: [{containerPort: 8080}]}
