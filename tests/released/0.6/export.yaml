apiVersion: v1
kind: ServiceAccount
metadata:
  name: consul
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: consul
    app.kubernetes.io/managed-by: consulpets
    app.kubernetes.io/name: consul
automountServiceAccountToken: false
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
      "performance": {
        "leave_drain_time": "100ms"
      },
      "ports": {
        "serf_wan": -1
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
spec:
  clusterIP: None
  ports:
    - name: http
      port: 8500
      protocol: TCP
      targetPort: http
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
spec:
  ports:
    - name: http
      port: 8500
      protocol: TCP
      targetPort: http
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
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: consul
    app.kubernetes.io/managed-by: consulpets
    app.kubernetes.io/name: consul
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
      labels:
        app.kubernetes.io/component: server
        app.kubernetes.io/instance: consul
        app.kubernetes.io/name: consul
        consulpets.io/serving: "true"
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
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: server
                    app.kubernetes.io/instance: consul
                    app.kubernetes.io/name: consul
                topologyKey: topology.kubernetes.io/zone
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
            - -config-file=/consul/changes/settings.json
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
          image: hashicorp/consul:1.8.7
          ports:
            - name: http
              containerPort: 8500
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
                - -c
                - |-
                  unset http_proxy https_proxy all_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY
                  RECOVERY=$(sed -nE 's/.*"agent_(master|recovery)" *: *"([^"]+)".*/\2/p' /consul/secrets/secrets.json 2>/dev/null)
                  reply=$(echo "X-Consul-Token: $RECOVERY" | curl -s -H @- http://127.0.0.1:8500/v1/status/leader http://127.0.0.1:8500/v1/agent/self 2>/dev/null || wget -q -O - http://127.0.0.1:8500/v1/status/leader http://127.0.0.1:8500/v1/agent/self 2>/dev/null)
                  vote=$(printf %s "$reply" | sed -nE 's/.*"NodeID":"([^"]*)".*"RPCAdvertiseAddr":"tcp:..([^"]*)".*/Suffrage:Voter ID:\1 Address:\2}/p')
                  case $reply in
                    '' | '""'* | [!\"]*) echo 'no leader is known'; exit 1 ;;
                    *"$vote"* | *'"state":"Leader"'* | *'"ReadReplica":true'* | *'"NonVotingServer":true'* | *'"NodeMeta":{"'*+ent*) ;;
                    *) echo 'the server does not vote'; exit 1 ;;
                  esac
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
            - name: changes
              mountPath: /consul/changes
            - name: tmp
              mountPath: /tmp
      securityContext:
        fsGroup: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 100
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: consul
      volumes:
        - name: config
          configMap:
            name: consul-server
        - name: changes
          downwardAPI:
            items:
              - fieldRef:
                  fieldPath: metadata.annotations['consulpets.io/settings']
                path: settings.json
        - name: tmp
          emptyDir: {}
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
