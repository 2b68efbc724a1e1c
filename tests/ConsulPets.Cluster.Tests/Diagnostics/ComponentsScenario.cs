namespace ConsulPets.Cluster.Tests.Diagnostics;

public sealed class ComponentsScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Agents_that_crash_or_cannot_join_are_explained(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "components", "-Replicas 1");
        set.Shell.WaitForCheck("Components", "Skipped");

        AddAgent(set, "crashing", "-no-such-flag");
        AddAgent(set, "lost", "-datacenter=other");

        Assert.Matches(
            "Pod crashing .*Also broken: lost.*-no-such-flag",
            set.Shell.WaitForCheck("Components", "Warning", targets: ["crashing", "lost"]).Text("Detail")
        );

        string checks = string.Join('\n', set.Shell.Ok("Test-ConsulService -Pod lost @kube").Output);
        Assert.Contains("The agent in the Pod lost runs, but is not a member", checks, StringComparison.Ordinal);
        Assert.Contains("Registration: Skipped: The Pod is a part of Consul", checks, StringComparison.Ordinal);

        set.Shell.Ok("Restart-ConsulPetSet consul @kube -Force -WhatIf");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Log_shipper_does_not_hide_the_crashing_agents_of_a_DaemonSet(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "shipper", "-Replicas 1");
        set.Ns.Api.Create(
            $$"""
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: { name: agents }
            spec:
              selector: { matchLabels: { app: agents } }
              template:
                metadata: { labels: { app: agents } }
                spec:
                  terminationGracePeriodSeconds: 1
                  containers:
                    - name: consul
                      image: "{{set.Ns.Cluster.ConsulImage}}"
                      env: [{ name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
                      command: [sh, -ec]
                      args:
                        - |
                          [ "$NODE" = node-1 ] || extra=-config-file=/missing.hcl
                          exec consul agent $extra -data-dir=/tmp/data -retry-join=consul -hcl=disable_update_check=true
                    - { name: shipper, image: "{{set.Ns.Cluster.ConsulImage}}", command: [sleep, "3600"] }
            """
        );

        Assert.Matches(
            "1 of 3 Pods working.*missing.hcl",
            set.Shell.WaitForCheck("Components", "Warning", targets: ["agents"]).Text("Detail")
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Native_sidecar_that_is_not_ready_takes_its_agent_out_of_service(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "sidecar", "-Replicas 1");
        set.Ns.Api.Create(
            $$"""
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: { name: agents }
            spec:
              selector: { matchLabels: { app: agents } }
              template:
                metadata: { labels: { app: agents } }
                spec:
                  terminationGracePeriodSeconds: 1
                  initContainers:
                    - name: sidecar
                      image: "{{set.Ns.Cluster.ConsulImage}}"
                      restartPolicy: Always
                      env: [{ name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
                      command: [sleep, "3600"]
                      readinessProbe: { exec: { command: [sh, -c, '[ "$NODE" = node-1 ]'] } }
                  containers:
                    - name: consul
                      image: "{{set.Ns.Cluster.ConsulImage}}"
                      command: [consul, agent, -data-dir=/tmp/data, -retry-join=consul, -hcl=disable_update_check=true]
            """
        );

        string detail = set.Shell.WaitForCheck("Components", "Warning", targets: ["agents"]).Text("Detail");

        Assert.Matches("1 of 3 Pods working.*container 'sidecar'", detail);
        Assert.Matches("'sidecar' running unready", $"{set.Shell.One("Get-ConsulDiagnostic consul @kube")}");
    }

    private static void AddAgent(BrokenSet set, string name, string option) =>
        set.Ns.Api.Create(
            $"""
            apiVersion: v1
            kind: Pod
            metadata:
              name: {name}
            spec:
              terminationGracePeriodSeconds: 1
              containers:
                - name: consul
                  image: "{set.Ns.Cluster.ConsulImage}"
                  command: [consul, agent, -data-dir=/tmp/{name}, -retry-join=consul, {option}]
                  args: ["-hcl=disable_update_check=true"]
            """
        );
}
