# Custom resources with the fields that Consul or the injector fills in, sorts, or writes in another form.
apiVersion: v1
kind: List
items:
  - apiVersion: consul.hashicorp.com/v1alpha1
    kind: ProxyDefaults
    metadata: { name: global }
    spec:
      config: { protocol: http, local_connect_timeout_ms: 1000 }
      meshGateway: { mode: local }
      accessLogs: { enabled: true }
      expose: { paths: [{ path: /health, localPathPort: 8080, listenerPort: 21500 }] }
  - apiVersion: consul.hashicorp.com/v1alpha1
    kind: Mesh
    metadata: { name: mesh }
    spec: { tls: { incoming: { tlsMinVersion: TLSv1_2 } }, http: { sanitizeXForwardedClientCert: true } }
  - apiVersion: consul.hashicorp.com/v1alpha1
    kind: ServiceDefaults
    metadata: { name: db }
    spec:
      protocol: http
      mutualTLSMode: strict
      upstreamConfig:
        defaults: { limits: { maxConnections: 5 }, passiveHealthCheck: { interval: 90s, maxFailures: 3 } }
        overrides: [{ name: api, connectTimeoutMs: 500, passiveHealthCheck: { maxFailures: 1 } }]
  - apiVersion: consul.hashicorp.com/v1alpha1
    kind: ServiceResolver
    metadata: { name: db }
    spec:
      connectTimeout: 1500ms
      subsets: { v1: { filter: Service.Meta.version == v1 }, all: {} }
      failover: { "*": { targets: [{ service: api }] } }
      loadBalancer: { policy: ring_hash, hashPolicies: [{ field: cookie, fieldValue: id, cookieConfig: { ttl: 1h } }, { sourceIP: true }] }
  - apiVersion: consul.hashicorp.com/v1alpha1
    kind: ServiceSplitter
    metadata: { name: db }
    spec: { splits: [{ weight: 33.333, serviceSubset: v1 }, { weight: 66.667 }] }
  - apiVersion: consul.hashicorp.com/v1alpha1
    kind: ServiceRouter
    metadata: { name: db }
    spec:
      routes:
        - match: { http: { pathPrefix: /admin, methods: [get] } }
          destination: { service: api, requestTimeout: 2m, retryOnStatusCodes: [503], requestHeaders: { set: { X-Key: hunter2 } } }
  - apiVersion: consul.hashicorp.com/v1alpha1
    kind: ServiceIntentions
    metadata: { name: to-db }
    spec:
      destination: { name: db }
      sources:
        - { name: "*", action: deny, description: all others }
        - { name: web, permissions: [{ action: allow, http: { pathPrefix: /v1, methods: [GET] } }] }
  - apiVersion: consul.hashicorp.com/v1alpha1
    kind: ServiceIntentions
    metadata: { name: api }
    spec: { destination: { name: api }, sources: [{ name: web, action: allow }] }
  - apiVersion: consul.hashicorp.com/v1alpha1
    kind: ExportedServices
    metadata: { name: default }
    spec: { services: [{ name: api, consumers: [{ peer: other }] }] }
  - apiVersion: consul.hashicorp.com/v1alpha1
    kind: TerminatingGateway
    metadata: { name: terminating-gateway }
    spec: { services: [{ name: legacy }] }
  - apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: { name: edge, labels: { component: api-gateway } }
    spec: { gatewayClassName: consul, listeners: [{ name: http, protocol: HTTP, port: 8080 }] }
