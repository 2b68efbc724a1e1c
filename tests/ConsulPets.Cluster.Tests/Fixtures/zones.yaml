# Two sets in one Consul cluster, one for each zone.
apiVersion: v1
kind: Service
metadata:
  name: zones
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: consul
  ports:
    - name: http
      port: 8500
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: az-a
spec:
  serviceName: zones
  replicas: 2
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: consul, zone: a }
  template:
    metadata:
      labels: { app: consul, zone: a }
    spec:
      terminationGracePeriodSeconds: 20
      containers:
        - name: consul
          image: CONSUL_IMAGE
          imagePullPolicy: IfNotPresent
          args: [agent, -server, -client=0.0.0.0, -bootstrap-expect=3, -retry-join=zones, -retry-interval=3s]
          env:
            - name: CONSUL_LOCAL_CONFIG
              value: >-
                { "leave_on_terminate": true, "performance": { "leave_drain_time": "1s" },
                  "autopilot": { "server_stabilization_time": "2s" } }
          ports:
            - containerPort: 8500
              name: http
          volumeMounts:
            - name: data
              mountPath: /consul/data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: az-b
spec:
  serviceName: zones
  replicas: 1
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: consul, zone: b }
  template:
    metadata:
      labels: { app: consul, zone: b }
    spec:
      terminationGracePeriodSeconds: 20
      containers:
        - name: consul
          image: CONSUL_IMAGE
          imagePullPolicy: IfNotPresent
          args: [agent, -server, -client=0.0.0.0, -bootstrap-expect=3, -retry-join=zones, -retry-interval=3s]
          env:
            - name: CONSUL_LOCAL_CONFIG
              value: >-
                { "leave_on_terminate": true, "performance": { "leave_drain_time": "1s" },
                  "autopilot": { "server_stabilization_time": "2s" } }
          ports:
            - containerPort: 8500
              name: http
          volumeMounts:
            - name: data
              mountPath: /consul/data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
