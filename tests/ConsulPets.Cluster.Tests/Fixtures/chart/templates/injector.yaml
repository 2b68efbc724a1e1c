# The injector has no Pod. HelmRelease adds its webhook, which must end with the namespace.
apiVersion: v1
kind: Service
metadata:
  name: consul-connect-injector
  labels: { app: consul, chart: consul-helm, heritage: Helm, release: consul, component: connect-injector }
spec:
  ports:
    - { port: 443, targetPort: 8080 }
  selector: { app: consul, release: "consul", component: connect-injector }
