# Consul 1.8 does not support the block "tls", so the settings have their older names. With these, Consul 1.14 and later refuse to serve plain gRPC.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: consul-server
  labels: { app: consul, chart: consul-helm, heritage: Helm, release: consul, component: server }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: consul-server-config
  labels: { app: consul, chart: consul-helm, heritage: Helm, release: consul, component: server }
data:
  server.json: |
    {
      "bind_addr": "0.0.0.0",
      "bootstrap_expect": {{ .Values.server.bootstrapExpect | default .Values.server.replicas }},
      "client_addr": "0.0.0.0",
      "connect": { "enabled": true },
      "datacenter": "dc1",
      "data_dir": "/consul/data",
      "domain": "consul",
      "log_level": "{{ .Values.server.logLevel }}",
      "ports": { "grpc": 8502, "serf_lan": 8301 },
      "retry_join": ["consul-server.{{ .Release.Namespace }}.svc:8301"],
      "retry_interval": "3s",
      "server": true,
      "leave_on_terminate": true,
      "autopilot": { "min_quorum": {{ add (div .Values.server.replicas 2) 1 }}, "disable_upgrade_migration": true }
    }
{{- if .Values.secured }}
  acl-config.json: |-
    { "acl": { "enabled": true, "default_policy": "deny", "down_policy": "extend-cache", "enable_token_persistence": true } }
  tls-config.json: |-
    {
      "verify_incoming_rpc": true,
      "verify_outgoing": true,
      "verify_server_hostname": true,
      "ca_file": "/consul/tls/ca/tls.crt",
      "cert_file": "/consul/tls/server/tls.crt",
      "key_file": "/consul/tls/server/tls.key",
      "ports": { "http": -1, "https": 8501, "grpc": -1 }
    }
{{- end }}
{{- with .Values.server.settings }}
  settings.json: {{ toJson . | quote }}
{{- end }}
  central-config.json: |-
    {
      "enable_central_service_config": true
    }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: consul-server-tmp-extra-config
  labels: { app: consul, chart: consul-helm, heritage: Helm, release: consul, component: server }
data:
  extra-from-values.json: |-
    { {{ with .Values.server.extraSetting }}"{{ . }}": 1, {{ end }}"performance": { "leave_drain_time": "1s" }, "autopilot": { "server_stabilization_time": "2s" } }
---
apiVersion: v1
kind: Service
metadata:
  name: consul-server
  labels: { app: consul, chart: consul-helm, heritage: Helm, release: consul, component: server }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    - { name: http, port: 8500, targetPort: 8500 }
    - { name: https, port: 8501, targetPort: 8501 }
    - { name: grpc, port: 8502, targetPort: 8502 }
    - { name: serflan-tcp, protocol: "TCP", port: 8301, targetPort: 8301 }
    - { name: serflan-udp, protocol: "UDP", port: 8301, targetPort: 8301 }
    - { name: serfwan-tcp, protocol: "TCP", port: 8302, targetPort: 8302 }
    - { name: serfwan-udp, protocol: "UDP", port: 8302, targetPort: 8302 }
    - { name: server, port: 8300, targetPort: 8300 }
    - { name: dns-tcp, protocol: "TCP", port: 8600, targetPort: dns-tcp }
    - { name: dns-udp, protocol: "UDP", port: 8600, targetPort: dns-udp }
  selector: { app: consul, release: "consul", component: server }
---
apiVersion: v1
kind: Service
metadata:
  name: consul-dns
  labels: { app: consul, chart: consul-helm, heritage: Helm, release: consul, component: dns }
spec:
  ports:
    - { name: dns-tcp, protocol: "TCP", port: 53, targetPort: dns-tcp }
    - { name: dns-udp, protocol: "UDP", port: 53, targetPort: dns-udp }
  selector: { app: consul, release: "consul", hasDNS: "true" }
---
apiVersion: v1
kind: Service
metadata:
  name: consul-ui
  labels: { app: consul, chart: consul-helm, heritage: Helm, release: consul, component: ui }
spec:
  ports:
{{- if not .Values.secured }}
    - { name: http, port: 80, targetPort: 8500 }
{{- end }}
{{- if .Values.secured }}
    - { name: https, port: 443, targetPort: 8501 }
{{- end }}
  selector: { app: consul, release: "consul", component: server }
---
apiVersion: policy/{{ .Values.policyVersion }}
kind: PodDisruptionBudget
metadata:
  name: consul-server
  labels: { app: consul, chart: consul-helm, heritage: Helm, release: consul, component: server }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: consul, release: "consul", component: server }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: consul-server
  labels: { app: consul, chart: consul-helm, heritage: Helm, release: consul, component: server }
spec:
  serviceName: consul-server
  podManagementPolicy: Parallel
  replicas: {{ .Values.server.replicas }}
{{- if gt (int .Values.server.updatePartition) 0 }}
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: {{ .Values.server.updatePartition }}
{{- end }}
  selector:
    matchLabels: &selector { app: consul, chart: consul-helm, release: consul, component: server, hasDNS: "true" }
  template:
    metadata:
      labels: *selector
      annotations:
        "consul.hashicorp.com/connect-inject": "false"
        "consul.hashicorp.com/mesh-inject": "false"
        "consul.hashicorp.com/config-checksum": "{{ print .Values.server.replicas .Values.server.logLevel (.Values.server.bootstrapExpect | default "") (.Values.server.settings | default "") | sha256sum }}"
    spec:
{{- if .Values.server.affinity }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels: { app: consul, release: "consul", component: server }
              topologyKey: kubernetes.io/hostname
{{- end }}
      terminationGracePeriodSeconds: 30
      serviceAccountName: consul-server
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 100 }
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: config, configMap: { name: consul-server-config } }
        - { name: extra-config, emptyDir: {} }
        - { name: tmp-extra-config, configMap: { name: consul-server-tmp-extra-config } }
{{- if .Values.secured }}
        - { name: consul-ca-cert, secret: { secretName: consul-ca-cert, items: [{ key: tls.crt, path: tls.crt }] } }
        - { name: consul-server-cert, secret: { secretName: consul-server-cert } }
{{- end }}
{{- range .Values.server.extraVolumes }}
        - { name: userconfig-{{ .name }}, secret: { secretName: {{ .name }} } }
{{- end }}
      initContainers:
        - name: locality-init
          image: "{{ .Values.global.imageK8S }}"
          env:
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
          command: [/bin/sh, -ec, "echo '{}' > /consul/extra-config/locality.json"]
          volumeMounts:
            - { name: extra-config, mountPath: /consul/extra-config }
      containers:
        - name: consul
          image: "{{ .Values.global.image }}"
{{- with .Values.server.resources }}
          resources: {{ toJson . }}
{{- end }}
          env:
            - { name: ADVERTISE_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: HOST_IP, valueFrom: { fieldRef: { fieldPath: status.hostIP } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: CONSUL_DISABLE_PERM_MGMT, value: "true" }
{{- if .Values.secured }}
            - { name: GOSSIP_KEY, valueFrom: { secretKeyRef: { name: consul-gossip-encryption-key, key: key } } }
            - { name: CONSUL_HTTP_ADDR, value: "https://localhost:8501" }
            - { name: CONSUL_CACERT, value: /consul/tls/ca/tls.crt }
{{- end }}
          command:
            - /bin/sh
            - -ec
            - |
              cp /consul/tmp/extra-config/extra-from-values.json /consul/extra-config/extra-from-values.json
              exec /usr/local/bin/docker-entrypoint.sh consul agent \
                -advertise="${ADVERTISE_IP}" \
                -config-dir=/consul/config \
{{- if .Values.secured }}
                -encrypt="${GOSSIP_KEY}" \
{{- end }}
{{- range .Values.server.extraVolumes }}
                -config-dir=/consul/userconfig/{{ .name }} \
{{- end }}
                -config-dir=/consul/extra-config
          volumeMounts:
            - { name: data-{{ .Release.Namespace }}, mountPath: /consul/data }
            - { name: config, mountPath: /consul/config }
            - { name: extra-config, mountPath: /consul/extra-config }
            - { name: tmp-extra-config, mountPath: /consul/tmp/extra-config }
{{- if .Values.secured }}
            - { name: consul-ca-cert, mountPath: /consul/tls/ca/, readOnly: true }
            - { name: consul-server-cert, mountPath: /consul/tls/server, readOnly: true }
{{- end }}
{{- range .Values.server.extraVolumes }}
            - { name: userconfig-{{ .name }}, mountPath: /consul/userconfig/{{ .name }}, readOnly: true }
{{- end }}
            - { name: tmp, mountPath: /tmp }
          ports:
{{- if not .Values.secured }}
            - { name: http, containerPort: 8500 }
{{- end }}
{{- if .Values.secured }}
            - { name: https, containerPort: 8501 }
{{- end }}
            - { name: grpc, containerPort: 8502 }
            - { name: serflan-tcp, containerPort: 8301, protocol: "TCP" }
            - { name: serflan-udp, containerPort: 8301, protocol: "UDP" }
            - { name: serfwan-tcp, containerPort: 8302, protocol: "TCP" }
            - { name: serfwan-udp, containerPort: 8302, protocol: "UDP" }
            - { name: server, containerPort: 8300 }
            - { name: dns-tcp, containerPort: 8600, protocol: "TCP" }
            - { name: dns-udp, containerPort: 8600, protocol: "UDP" }
          readinessProbe:
            exec:
              command: [/bin/sh, -ec, "curl -k {{ ternary "https://127.0.0.1:8501" "http://127.0.0.1:8500" .Values.secured }}/v1/status/leader 2>/dev/null | grep -E '\".+\"'"]
            failureThreshold: 2
            initialDelaySeconds: 5
            periodSeconds: 3
            successThreshold: 1
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            runAsUser: 100
  volumeClaimTemplates:
    - metadata: { name: data-{{ .Release.Namespace }} }
      spec:
        accessModes: [ReadWriteOnce]
{{- with .Values.server.storageClass }}
        storageClassName: {{ . }}
{{- end }}
        resources: { requests: { storage: {{ .Values.server.storage }} } }
