namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>
/// A manifest as people write it by hand. Each property is a place in which public reports had their mistake.
/// </summary>
internal sealed record PlainSet
{
    public const string AskForLeader =
        """{ exec: { command: [sh, -c, "curl -s 127.0.0.1:8500/v1/status/leader | grep -q 8300"] }, periodSeconds: 2, failureThreshold: 2, timeoutSeconds: 5 }""";

    public string Policy { get; init; } = "Parallel";

    public string Service { get; init; } = "clusterIP: None, publishNotReadyAddresses: true";

    public string Arguments { get; init; } = "-retry-join=consul.$(NS).svc";

    public string Variables { get; init; } = string.Empty;

    /// <summary>More fields of the container.</summary>
    public string Container { get; init; } = $"readinessProbe: {AskForLeader}";

    /// <summary>More fields of the Pod, one on each line.</summary>
    public string Pod { get; init; } = string.Empty;

    public string DataMount { get; init; } = "/consul/data";

    public string ServiceManifest =>
        $$"""
            apiVersion: v1
            kind: Service
            metadata: { name: consul }
            spec: { selector: { app: consul }, ports: [{ name: gossip, port: 8301 }], {{Service}} }
            """;

    public string StatefulSet(string image) =>
        $$"""
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: { name: consul }
            spec:
              serviceName: consul
              replicas: 3
              podManagementPolicy: {{Policy}}
              selector: { matchLabels: { app: consul } }
              template:
                metadata: { labels: { app: consul } }
                spec:
                  terminationGracePeriodSeconds: 5
                  {{Pod.ReplaceLineEndings("\n      ")}}
                  containers:
                    - name: consul
                      image: {{image}}
                      env: [{ name: NS, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }, {{Variables}}]
                      args: [agent, -server, -bootstrap-expect=3, -client=0.0.0.0, -retry-interval=3s, {{Arguments}}]
                      volumeMounts: [{ name: data, mountPath: {{DataMount}} }]
                      {{Container}}
              volumeClaimTemplates:
                - metadata: { name: data }
                  spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
            """;
}
