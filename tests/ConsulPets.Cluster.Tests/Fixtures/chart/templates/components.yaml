{{- define "component.pod" }}
    metadata:
      labels: { app: consul, chart: consul-helm, release: consul, component: {{ .component }} }
    spec:
      restartPolicy: {{ .restartPolicy }}
      terminationGracePeriodSeconds: 0
      containers:
        - { name: main, image: "{{ .image }}", command: [/bin/sh, -ec, {{ quote .command }}], readinessProbe: { exec: { command: ["true"] }, periodSeconds: 1 } }
{{- end }}
{{- if .Values.components }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: consul-webhook-cert-manager
  labels: { app: consul, chart: consul-helm, heritage: Helm, release: consul, component: webhook-cert-manager }
spec:
  selector:
    matchLabels: { app: consul, release: consul, component: webhook-cert-manager }
  template:
{{- include "component.pod" (dict "component" "webhook-cert-manager" "restartPolicy" "Always" "image" .Values.global.imageK8S "command" (kindIs "string" .Values.components | ternary .Values.components "sleep 3600")) }}
{{- if eq (int .Values.server.updatePartition) 0 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: consul-server-acl-init
  labels: { app: consul, chart: consul-helm, heritage: Helm, release: consul, component: server-acl-init }
spec:
  template:
{{- include "component.pod" (dict "component" "server-acl-init" "restartPolicy" "Never" "image" .Values.global.imageK8S "command" "true") }}
{{- end }}
{{- end }}
{{- with .Values.hook }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: consul-hook
  labels: { app: consul, chart: consul-helm, heritage: Helm, release: consul, component: hook }
  annotations: { helm.sh/hook: post-upgrade, helm.sh/hook-delete-policy: "hook-succeeded,hook-failed" }
spec:
  backoffLimit: 0
  template:
{{- include "component.pod" (dict "component" "hook" "restartPolicy" "Never" "image" $.Values.global.imageK8S "command" .) }}
{{- end }}
{{- with .Values.definition.group }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: routes.{{ . }}
spec:
  group: {{ . }}
  names: { kind: Route, plural: routes }
  scope: Namespaced
  versions:
{{- range $.Values.definition.versions }}
    - name: {{ . }}
      served: true
      storage: {{ eq . (last $.Values.definition.versions) }}
      schema: { openAPIV3Schema: { type: object } }
{{- end }}
{{- end }}
