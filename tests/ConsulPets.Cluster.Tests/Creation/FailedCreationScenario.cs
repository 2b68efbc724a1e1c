using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class FailedCreationScenario
{
    [Scenario(ClusterKind.Real)]
    public void Missing_image_is_reported_and_replaced_by_the_next_command(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "image");
        using Shell shell = ns.Shell();
        ShellResult result = shell.Run(
            $"New-ConsulPetSet consul @kube -Image {TestCluster.MissingImage} -StorageSize 1Gi -Wait -TimeoutSeconds 30"
        );
        Assert.Equal(
            ("WaitTimedOut", ErrorCategory.OperationTimeout),
            (result.ErrorId, result.Errors[0].CategoryInfo.Category)
        );
        Assert.Matches("ErrImagePull|ImagePullBackOff|ErrImageNeverPull", result.Errors[0].Exception.Message);
        PSObject set = shell.One("Get-ConsulPetSet consul @kube");
        Assert.Equal("Bootstrapping", set.Text("Status"));
        Assert.Matches("ErrImagePull|ImagePullBackOff|ErrImageNeverPull", set.Text("Message"));
        Assert.Equal("Healthy", shell.Bootstrap("consul").Text("Status"));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Wait_ends_with_Ctrl_C_and_the_same_command_continues(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "stop");
        using Shell shell = ns.Shell();
        using PowerShell waiting = shell.Create(
            $"New-ConsulPetSet consul @kube -Image {TestCluster.MissingImage} -Replicas 1 -StorageSize 1Gi "
                + "-Wait -TimeoutSeconds 3600"
        );
        IAsyncResult running = waiting.BeginInvoke();
        Wait.Until(() => shell.Host.Progress.Count > 0, "there is no progress");
        Assert.True(Task.Run(waiting.Stop).Wait(Wait.Timeout), "the command does not stop");
        Assert.Equal(PSInvocationState.Stopped, waiting.InvocationStateInfo.State);
        Assert.True(running.IsCompleted);
        Assert.Single(ns.Api.Names("statefulsets"));
        Assert.Equal("Healthy", shell.Bootstrap("consul", "-Replicas 1").Text("Status"));
    }

    [Scenario(ClusterKind.Real)]
    public void Rejected_set_leaves_no_objects(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "refused");
        using Shell shell = ns.Shell();
        using Shell admin = ns.NewShell(ns.Cluster.AdminKubeConfig);
        const string Command = "New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi";
        Assert.Equal("EvenReplicas", shell.Run($"{Command} -Replicas 4").ErrorId);
        Assert.Equal(
            "NameInvalid",
            shell.Run(Command.Replace("consul @", "Consul_1 @", StringComparison.Ordinal)).ErrorId
        );
        Assert.Equal("KubernetesInvalid", shell.Run($"{Command} -Label @{{ 'not a label' = 'x' }}").ErrorId);

        ShellResult forbidden = shell.Run($"{Command} -Namespace kube-system");
        Assert.Equal(
            ("KubernetesForbidden", ErrorCategory.PermissionDenied),
            (forbidden.ErrorId, forbidden.Errors[0].CategoryInfo.Category)
        );
        Assert.Contains("'kube-system'", forbidden.Errors[0].Exception.Message, StringComparison.Ordinal);

        ShellResult noClass = admin.Run($"{Command} -Namespace {ns.Name} -StorageClass none-such");
        Assert.Equal(
            ("StorageClassNotFound", ErrorCategory.ObjectNotFound),
            (noClass.ErrorId, noClass.Errors[0].CategoryInfo.Category)
        );
        Assert.Empty(ns.Api.Names("statefulsets", "services", "poddisruptionbudgets"));
    }

    [Scenario(ClusterKind.Real)]
    public void Field_of_another_manager_is_changed_only_with_Force(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "fields");
        using Shell shell = ns.Shell();
        SetMode.AllowUnsecuredSets(shell);
        ns.Api.Apply(
            """
            apiVersion: v1
            kind: Service
            metadata:
              name: consul
            spec:
              clusterIP: None
              selector: { app: mine }
              ports: [{ name: http, port: 8500, protocol: TCP, targetPort: mine }]
            """,
            manager: "gitops"
        );
        const string Command = "New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi -WhatIf";
        ShellResult conflict = shell.Run(Command);
        Assert.Equal(
            ("FieldConflict", ErrorCategory.ResourceExists),
            (conflict.ErrorId, conflict.Errors[0].CategoryInfo.Category)
        );
        Assert.Contains("\"gitops\"", conflict.Errors[0].Exception.Message, StringComparison.Ordinal);
        Assert.Contains(".spec.ports", conflict.Errors[0].Exception.Message, StringComparison.Ordinal);
        Assert.Empty(ns.Api.Names("statefulsets"));
        shell.Ok($"{Command} -Force");
    }

    [Scenario(ClusterKind.Real)]
    public void Missing_right_is_named(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "rights");
        using (Shell shell = ns.Shell())
        {
            SetMode.AllowUnsecuredSets(shell);
            shell.Bootstrap("consul", "-Replicas 1");
        }

        using Shell stranger = ns.NewShell(ns.KubeConfigOf("stranger"));
        Assert.Matches(
            "(statefulsets|daemonsets).apps",
            stranger.Run("Get-ConsulPetSet @kube").Errors[0].Exception.Message
        );

        // These rights are enough for Kubernetes, but not for Consul.
        ns.Api.Create(
            $$"""
            apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: halfreader }
            rules:
            - { apiGroups: [apps], resources: [statefulsets, daemonsets], verbs: [get, list, watch] }
            - { apiGroups: [""], resources: [pods, persistentvolumeclaims], verbs: [get, list, watch] }
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: halfreader }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: halfreader }
            subjects: [{ kind: ServiceAccount, name: stranger, namespace: {{ns.Name}} }]
            """
        );
        ShellResult result = stranger.Run("Get-ConsulMember @kube");
        Assert.Equal("KubernetesForbidden", result.ErrorId);
        Assert.Contains("pods/proxy", result.Errors[0].Exception.Message, StringComparison.Ordinal);
        Assert.Contains("pods/proxy", result.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
    }
}
