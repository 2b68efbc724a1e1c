using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Tests.Store;

public sealed class ObjectRegistryTests
{
    private static readonly WriteRequest Write = new("test");
    private readonly ObjectRegistry registry = new(new ObjectStore(), TimeProvider.System);

    public ObjectRegistryTests() =>
        registry.Create(ResourceKinds.Namespaces, "", Json("""{"metadata":{"name":"one"}}"""), Write);

    [Fact]
    public void The_server_sets_the_identity_of_a_new_object()
    {
        JsonObject sent = Service(
            """{"uid":"mine","resourceVersion":"7","creationTimestamp":"2000-01-01T00:00:00Z"}"""
        );
        StoredObject made = registry.Create(ResourceKinds.Services, "one", sent, Write);
        Assert.NotEqual("mine", made.Uid);
        Assert.Equal(36, made.Uid.Length);
        Assert.NotEqual("2000-01-01T00:00:00Z", made.Json.GetString("metadata", "creationTimestamp"));
        Assert.Equal("one", made.Json.GetString("metadata", "namespace"));
        Assert.Equal("Service", made.Json.GetString("kind"));
    }

    [Fact]
    public void A_name_can_be_generated()
    {
        JsonObject json = Service("""{"generateName":"web-"}""");
        json["metadata"]!.AsObject().Remove("name");
        Assert.Matches(
            "^web-[bcdfghjklmnpqrstvwxz2-9]{5}$",
            registry.Create(ResourceKinds.Services, "one", json, Write).Name
        );
    }

    [Theory]
    [InlineData("one", "there", 409, "AlreadyExists", "services \"there\" already exists")]
    [InlineData("none", "new", 404, "NotFound", "namespaces \"none\" not found")]
    public void Errors_match_those_of_Kubernetes(
        string namespaceName,
        string name,
        int code,
        string reason,
        string message
    )
    {
        registry.Create(ResourceKinds.Services, "one", Service(name: "there"), Write);
        ApiException refusal = Assert.Throws<ApiException>(() =>
            registry.Create(ResourceKinds.Services, namespaceName, Service(name: name), Write)
        );
        Assert.Equal((code, reason, message), (refusal.Code, refusal.Reason, refusal.Message));
    }

    [Fact]
    public void A_dry_run_writes_nothing()
    {
        long before = registry.Store.Revision;
        Assert.NotEmpty(registry.Create(ResourceKinds.Services, "one", Service(), Write with { DryRun = true }).Uid);
        Assert.Equal(before, registry.Store.Revision);
        Assert.Null(registry.Find(ResourceKinds.Services, "one", "s"));
    }

    [Fact]
    public void The_generation_counts_changes_of_the_spec_only()
    {
        Make();
        Assert.Equal(1, Generation());
        Change(static json => json["metadata"]!.AsObject().GetOrAddObject("labels")["a"] = "b");
        Assert.Equal(1, Generation());
        Change(static json => json["spec"]!["replicas"] = 5);
        Assert.Equal(2, Generation());
        Change(static json => json.GetOrAddObject("status")["replicas"] = 5, Write with { Subresource = "status" });
        Assert.Equal(2, Generation());

        long Generation() => Get().Json.GetNumber("metadata", "generation")!.Value;
    }

    [Fact]
    public void Only_a_status_update_changes_the_status()
    {
        Make();
        Change(
            static json =>
            {
                json["spec"]!["replicas"] = 9;
                json.GetOrAddObject("status")["replicas"] = 2;
            },
            Write with
            {
                Subresource = "status",
            }
        );
        Assert.Equal(3, Get().Json.GetNumber("spec", "replicas"));
        Assert.Equal(2, Get().Json.GetNumber("status", "replicas"));
        Change(static json => json["status"] = new JsonObject { ["replicas"] = 7 });
        Assert.Equal(2, Get().Json.GetNumber("status", "replicas"));
    }

    [Fact]
    public void An_update_without_a_change_writes_nothing()
    {
        Make();
        long before = registry.Store.Revision;
        Change(static _ => { });
        Assert.Equal(before, registry.Store.Revision);
    }

    [Fact]
    public void An_update_of_an_outdated_version_conflicts()
    {
        JsonObject staleCopy = Make().Copy();
        Change(static json => json["spec"]!["replicas"] = 5);
        void Replace() =>
            registry.Update(ResourceKinds.StatefulSets, "one", "s", _ => (JsonObject)staleCopy.DeepClone(), Write);
        ApiException refusal = Assert.Throws<ApiException>(Replace);
        Assert.Equal((409, "Conflict"), (refusal.Code, refusal.Reason));
        Assert.Contains(
            "the object has been modified; please apply your changes to the latest version",
            refusal.Message,
            StringComparison.Ordinal
        );

        // Without a version, the writer replaces any version.
        staleCopy["metadata"]!.AsObject().Remove("resourceVersion");
        Replace();
        Assert.Equal(3, Get().Json.GetNumber("spec", "replicas"));
    }

    [Fact]
    public void A_deletion_with_another_ID_or_version_is_refused()
    {
        Make();
        foreach (
            DeleteRequest request in (DeleteRequest[])
                [new DeleteRequest(Uid: "other"), new DeleteRequest(ResourceVersion: "1")]
        )
        {
            Assert.Equal(
                409,
                Assert.Throws<ApiException>(() => registry.Delete(ResourceKinds.StatefulSets, "one", "s", request)).Code
            );
        }

        Assert.NotNull(registry.Find(ResourceKinds.StatefulSets, "one", "s"));
    }

    [Fact]
    public void An_object_is_removed_with_its_last_finalizer()
    {
        Make();
        Change(static json => json["metadata"]!["finalizers"] = new JsonArray("a/b", "c/d"));
        Assert.False(registry.Delete(ResourceKinds.StatefulSets, "one", "s", new DeleteRequest()).IsGone);
        Assert.True(Get().IsBeingDeleted);
        Change(static json => json["metadata"]!["finalizers"] = new JsonArray("c/d"));
        Assert.NotNull(registry.Find(ResourceKinds.StatefulSets, "one", "s"));
        Change(static json => json["metadata"]!["finalizers"] = new JsonArray());
        Assert.Null(registry.Find(ResourceKinds.StatefulSets, "one", "s"));
    }

    [Theory]
    [InlineData(null, 12)]
    [InlineData(5L, 5)]
    public void A_second_deletion_can_only_shorten_the_grace_period_of_a_Pod(long? asked, long expected)
    {
        Pod();
        Assert.False(registry.Delete(ResourceKinds.Pods, "one", "p", new DeleteRequest(asked)).IsGone);
        Assert.Equal(
            expected,
            registry.Find(ResourceKinds.Pods, "one", "p")!.Json.GetNumber("metadata", "deletionGracePeriodSeconds")
        );
        registry.Delete(ResourceKinds.Pods, "one", "p", new DeleteRequest(60));
        Assert.Equal(
            expected,
            registry.Find(ResourceKinds.Pods, "one", "p")!.Json.GetNumber("metadata", "deletionGracePeriodSeconds")
        );
        Assert.True(registry.Delete(ResourceKinds.Pods, "one", "p", new DeleteRequest(0)).IsGone);
        Assert.Null(registry.Find(ResourceKinds.Pods, "one", "p"));
    }

    [Theory]
    [InlineData("Foreground", "foregroundDeletion")]
    [InlineData("Orphan", "orphan")]
    public void A_propagation_policy_keeps_the_owner(string propagation, string finalizer)
    {
        Make();
        Assert.False(
            registry.Delete(ResourceKinds.StatefulSets, "one", "s", new DeleteRequest(Propagation: propagation)).IsGone
        );
        Assert.Equal([finalizer], Get().Json.GetStrings("metadata", "finalizers"));
    }

    [Fact]
    public void A_terminating_namespace_accepts_no_new_objects()
    {
        registry.Delete(ResourceKinds.Namespaces, "", "one", new DeleteRequest());
        Assert.Equal(
            "Terminating",
            registry.Find(ResourceKinds.Namespaces, "", "one")!.Json.GetString("status", "phase")
        );
        ApiException refusal = Assert.Throws<ApiException>(() =>
            registry.Create(ResourceKinds.Services, "one", Service(), Write)
        );
        Assert.Equal(
            "services \"s\" is forbidden: unable to create new content in namespace one because it is being terminated",
            refusal.Message
        );
    }

    private static JsonObject Json(string text) => JsonNode.Parse(text)!.AsObject();

    private static JsonObject Service(string metadata = "{}", string name = "s")
    {
        JsonObject json = Json("""{"spec":{"ports":[{"port":80}]}}""");
        json["metadata"] = JsonNode.Parse(metadata);
        json["metadata"]!["name"] = name;
        return json;
    }

    private StoredObject Make() =>
        registry.Create(
            ResourceKinds.StatefulSets,
            "one",
            Json(
                """
                {"metadata":{"name":"s"},"spec":{"replicas":3,"serviceName":"s","selector":{"matchLabels":{"a":"b"}},
                "template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}}
                """
            ),
            Write
        );

    private StoredObject Get() => registry.Find(ResourceKinds.StatefulSets, "one", "s")!;

    private void Change(Action<JsonObject> change, WriteRequest? request = null) =>
        registry.Update(
            ResourceKinds.StatefulSets,
            "one",
            "s",
            json =>
            {
                change(json);
                return json;
            },
            request ?? Write
        );

    private void Pod() =>
        registry.Create(
            ResourceKinds.Pods,
            "one",
            Json(
                """{"metadata":{"name":"p"},"spec":{"nodeName":"n","terminationGracePeriodSeconds":12,"containers":[{"name":"c","image":"i"}]}}"""
            ),
            Write
        );
}
