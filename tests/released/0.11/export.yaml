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
      "ui": true,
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
      annotations:
        consulpets.io/start-guard: |
          #!/bin/sh
          IFS=:
          for place in $PATH; do
          consul=$place/consul
          [ "$consul" != "$0" ] && [ -x "$consul" ] && break
          done
          unset IFS
          folder=/dev/shm/consulpets-guard
          socket=unix://$folder/api
          if [ "$CONSUL_HTTP_ADDR" = $socket ]; then
          export CONSUL_HTTP_ADDR="$ORIGINAL_HTTP_ADDR" CONSUL_HTTP_SSL="$ORIGINAL_HTTP_SSL"
          fi
          [ "$1" = agent ] || exec "$consul" "$@"
          read -r server _ < /proc/self/stat
          [ "$server" = 1 ] && command -v dumb-init > /dev/null && exec dumb-init "$0" "$@"
          limit=$(grep -hsxE '[0-9]{1,15}' /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes)
          if [ -n "$limit" ] && [ -z "$GOMEMLIMIT" ]; then
          export GOMEMLIMIT=$((limit * 8 / 10))
          fi
          bind=$({ grep -hos 'bind_addr[": =]*[^"]*' /consul/config/* /consul/extra-config/*; echo "$*" | grep -o ' -bind[= ][^ ]*'; } | tail -n 1)
          case $bind in *:*:*) bind=::1 ;; *) bind=127.0.0.1 ;; esac
          settings() {
          echo "$*"
          for path in $(echo "$*" | grep -oE 'config-(dir|file)[= ][^ ]+' | grep -oE '[^= ]+$'); do
          for file in "$path" "$path"/*.json "$path"/*.hcl; do
          [ -f "$file" ] && cat "$file"
          done
          done
          }
          ports=$(settings "$@" | grep -oiE 'https?(-port)?[":=[:blank:]]+[0-9.]+' | grep -oE '[0-9.]+' | grep -x '[1-9][0-9]*')
          ports=$(printf '%04X' 8500; printf '|%04X' 8501 $ports)
          listeners() { cat /proc/net/tcp* | grep -cE ":($ports) [0:]+ 0A"; }
          has_client_variables() {
          set | grep -iE '^CONSUL_|_proxy=' | grep -qvE '^[^=]*(_PORT|_SERVICE_HOST=|_VERSION=|_PERM_MGMT=|_LOCAL_CONFIG=)'
          }
          guard() {
          trap '' HUP INT TERM
          rm -rf $folder && mkdir -m 700 $folder || exit
          dumb-init -r 2:0 -r 15:0 -r 10:9 "$consul" agent -node=guard -data-dir=$folder -bind=$bind -serf-lan-port=18399 -dns-port=-1 \
          -hcl="addresses { http = \"$socket\" } disable_update_check = true" > $folder/log 2>&1 &
          agent=$! before=$(listeners) attempts=0
          trap 'kill -USR1 $agent' EXIT
          until [ -S $folder/api ]; do
          kill -0 $agent && [ $((attempts += 1)) -lt 600 ] && sleep 0.05 || exit
          done
          if has_client_variables || ! curl -fsm 10 -o /dev/null --unix-socket $folder/api http://guard/v1/agent/self; then
          CONSUL_HTTP_ADDR=$socket CONSUL_HTTP_SSL='' timeout -s KILL 30 "$consul" info >> $folder/log 2>&1 || exit
          fi
          echo ready
          exec > /dev/null
          while kill -0 "$server" && [ "$(listeners)" -le "$before" ]; do
          kill -0 $agent || kill -KILL "$server"
          sleep 0.5
          [ $((attempts += 1)) -lt 7200 ] || { wait; exit; }
          done
          sleep 3
          }
          has_data() {
          raft=/consul/data/raft
          grep -qs Index $raft/snapshots/*/meta.json || grep -qs serfHealth $raft/raft.db ||
          head -c 262144 $raft/wal/*.wal 2> /dev/null | tr -d '\0' | grep -q serfHealth
          }
          watch_bootstrap() {
          trap '' HUP
          while sleep 3 && kill -0 "$server" 2> /dev/null && ! has_data; do
          if grep -qs 'confirm peer status.*32s' $folder.log/*; then
          echo "==> This server is empty, and cannot ask another one for its data. It stops instead of starting a new cluster." >&2
          kill -KILL "$server"
          return
          fi
          done
          }
          if [ "$(guard 2> /dev/null &)" = ready ]; then
          export ORIGINAL_HTTP_ADDR="$CONSUL_HTTP_ADDR" ORIGINAL_HTTP_SSL="$CONSUL_HTTP_SSL"
          export CONSUL_HTTP_ADDR=$socket CONSUL_HTTP_SSL=''
          touch $folder.worked
          elif [ -e $folder.worked ] && [ -e /consul/data/raft/peers.json ]; then
          echo "==> A recovery keeps all data only with a running start guard. To start without one, delete the Pod." >&2
          exit 1
          else
          rm -f $folder.worked
          bind=none
          echo "==> Start guard: $bind. See $folder/log." >&2
          fi
          if [ -d /consul/data ] && ! has_data && ! settings "$@" | grep -qi 'log[-_]file'; then
          rm -rf $folder.log
          mkdir -m 700 $folder.log && set -- "$@" -log-file=$folder.log/ -log-rotate-bytes=1000000 -log-rotate-max-files=1
          (watch_bootstrap &)
          fi
          exec "$consul" "$@" -hcl="http_config { response_headers { X-Consulpets-Start = \"guard=$bind memory=$GOMEMLIMIT\" } }"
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
            - name: start-guard
              mountPath: /usr/local/sbin/consul
              subPath: consul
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
        - name: start-guard
          downwardAPI:
            defaultMode: 365
            items:
              - fieldRef:
                  fieldPath: metadata.annotations['consulpets.io/start-guard']
                path: consul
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
