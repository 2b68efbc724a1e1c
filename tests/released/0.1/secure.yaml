# Needs these Secrets too, which are not in here: consul-authority, consul-server-secrets, consul-token
apiVersion: v1
kind: ServiceAccount
metadata:
  name: consul
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: consul
    app.kubernetes.io/managed-by: consulpets
    app.kubernetes.io/name: consul
    build: "7"
    team: shop
    version: "1.1"
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: consul-authority
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: consul
    app.kubernetes.io/managed-by: consulpets
    app.kubernetes.io/name: consul
    build: "7"
    team: shop
    version: "1.1"
data:
  ca.crt: |
    -----BEGIN CERTIFICATE-----
    MIIBhjCCASygAwIBAgIJAIcbvHyOqKsgMAoGCCqGSM49BAMCMCUxIzAhBgNVBAMT
    GkNvbnN1bCBhdXRob3JpdHkgb2YgY29uc3VsMB4XDTI2MTIyNzAwMzAyOFoXDTM2
    MTIyNDAwNDAyOFowJTEjMCEGA1UEAxMaQ29uc3VsIGF1dGhvcml0eSBvZiBjb25z
    dWwwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAATNE3MXqgXDQ9vDh5746flk8Ptq
    7tV7I2xdKU1PByGhuZ9GpbuBAYu6klvlgh6gRrFupu7kKTpa2sQfS0gBpBXxo0Uw
    QzASBgNVHRMBAf8ECDAGAQH/AgEAMA4GA1UdDwEB/wQEAwIBhjAdBgNVHQ4EFgQU
    PKKb+o82+NUFWYcSRmM+jqEc67UwCgYIKoZIzj0EAwIDSAAwRQIhAIpzGgD5Ae7G
    lKxxCxbQnQHrS40LxV2A6k1Xiaau+fmQAiAVXBytsJtS0iM2W2/O5JO7jSojYKQA
    OXFZHZxZInfVuA==
    -----END CERTIFICATE-----
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: consul-server
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: consul
    app.kubernetes.io/managed-by: consulpets
    app.kubernetes.io/name: consul
    build: "7"
    team: shop
    version: "1.1"
data:
  server.json: |-
    {
      "server": true,
      "datacenter": "dc1",
      "data_dir": "/consul/data",
      "bootstrap_expect": 3,
      "client_addr": "0.0.0.0",
      "retry_interval": "3s",
      "leave_on_terminate": true,
      "autopilot": {
        "min_quorum": 2,
        "server_stabilization_time": "1s"
      },
      "ports": {
        "http": -1,
        "https": 8501,
        "serf_wan": -1
      },
      "ca_file": "/consul/secrets/ca.crt",
      "cert_file": "/consul/secrets/tls.crt",
      "key_file": "/consul/secrets/tls.key",
      "verify_incoming_rpc": true,
      "verify_outgoing": true,
      "verify_server_hostname": true,
      "acl": {
        "enabled": true,
        "default_policy": "deny",
        "enable_token_persistence": true
      },
      "performance": {
        "leave_drain_time": "100ms",
        "raft_multiplier": 1
      }
    }
---
apiVersion: v1
kind: Service
metadata:
  name: consul
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: consul
    app.kubernetes.io/managed-by: consulpets
    app.kubernetes.io/name: consul
    build: "7"
    team: shop
    version: "1.1"
spec:
  clusterIP: None
  ports:
    - name: https
      port: 8501
      protocol: TCP
      targetPort: https
    - name: server
      port: 8300
      protocol: TCP
      targetPort: server
    - name: serf-lan-tcp
      port: 8301
      protocol: TCP
      targetPort: serf-lan-tcp
    - name: serf-lan-udp
      port: 8301
      protocol: UDP
      targetPort: serf-lan-udp
    - name: serf-wan-tcp
      port: 8302
      protocol: TCP
      targetPort: serf-wan-tcp
    - name: serf-wan-udp
      port: 8302
      protocol: UDP
      targetPort: serf-wan-udp
    - name: dns-tcp
      port: 8600
      protocol: TCP
      targetPort: dns-tcp
    - name: dns-udp
      port: 8600
      protocol: UDP
      targetPort: dns-udp
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: consul
    app.kubernetes.io/name: consul
---
apiVersion: v1
kind: Service
metadata:
  name: consul-client
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: consul
    app.kubernetes.io/managed-by: consulpets
    app.kubernetes.io/name: consul
    build: "7"
    team: shop
    version: "1.1"
spec:
  ports:
    - name: https
      port: 8501
      protocol: TCP
      targetPort: https
    - name: dns-tcp
      port: 53
      protocol: TCP
      targetPort: dns-tcp
    - name: dns-udp
      port: 53
      protocol: UDP
      targetPort: dns-udp
  selector:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: consul
    app.kubernetes.io/name: consul
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: consul
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: consul
    app.kubernetes.io/managed-by: consulpets
    app.kubernetes.io/name: consul
    build: "7"
    team: shop
    version: "1.1"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: server
      app.kubernetes.io/instance: consul
      app.kubernetes.io/name: consul
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: consul
  annotations:
    consulpets.io/authority: consul-authority
    consulpets.io/token-secret: consul-token
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: consul
    app.kubernetes.io/managed-by: consulpets
    app.kubernetes.io/name: consul
    build: "7"
    team: shop
    version: "1.1"
spec:
  minReadySeconds: 15
  podManagementPolicy: Parallel
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: server
      app.kubernetes.io/instance: consul
      app.kubernetes.io/name: consul
  serviceName: consul
  template:
    metadata:
      annotations:
        example.com/weight: "1"
      labels:
        app.kubernetes.io/component: server
        app.kubernetes.io/instance: consul
        app.kubernetes.io/name: consul
        build: "7"
        team: shop
        version: "1.1"
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: server
                    app.kubernetes.io/instance: consul
                    app.kubernetes.io/name: consul
                topologyKey: kubernetes.io/hostname
              weight: 100
      automountServiceAccountToken: false
      containers:
        - name: consul
          args:
            - agent
            - -server
            - -advertise=$(POD_IP)
            - -bind=$(POD_IP)
            - -retry-join=consul.$(POD_NAMESPACE).svc
            - -config-file=/consul/secrets/secrets.json
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: CONSUL_DISABLE_PERM_MGMT
              value: "true"
            - name: CONSUL_HTTP_ADDR
              value: https://localhost:8501
            - name: CONSUL_CACERT
              value: /consul/secrets/ca.crt
            - name: CONSUL_TLS_SERVER_NAME
              value: server.dc1.consul
          image: hashicorp/consul:1.8.7
          ports:
            - name: https
              containerPort: 8501
              protocol: TCP
            - name: server
              containerPort: 8300
              protocol: TCP
            - name: serf-lan-tcp
              containerPort: 8301
              protocol: TCP
            - name: serf-lan-udp
              containerPort: 8301
              protocol: UDP
            - name: serf-wan-tcp
              containerPort: 8302
              protocol: TCP
            - name: serf-wan-udp
              containerPort: 8302
              protocol: UDP
            - name: dns-tcp
              containerPort: 8600
              protocol: TCP
            - name: dns-udp
              containerPort: 8600
              protocol: UDP
          readinessProbe:
            exec:
              command:
                - /bin/sh
                - -ec
                - curl -s --cacert /consul/secrets/ca.crt --resolve server.dc1.consul:8501:127.0.0.1 https://server.dc1.consul:8501/v1/status/leader | grep -E '".+"'
            failureThreshold: 2
            initialDelaySeconds: 2
            periodSeconds: 3
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: data
              mountPath: /consul/data
            - name: config
              mountPath: /consul/config
            - name: tmp
              mountPath: /tmp
            - name: secrets
              mountPath: /consul/secrets
      securityContext:
        fsGroup: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 100
      serviceAccountName: consul
      volumes:
        - name: config
          configMap:
            name: consul-server
        - name: tmp
          emptyDir: {}
        - name: secrets
          secret:
            defaultMode: 288
            secretName: consul-server-secrets
  updateStrategy:
    rollingUpdate:
      partition: 0
    type: RollingUpdate
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 1Gi
