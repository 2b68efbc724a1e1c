using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Writes the Endpoints and the EndpointSlice of each Service that has a selector.</summary>
internal sealed class EndpointController(ControllerContext context)
    : Controller(context, "endpoint-controller", ResourceKinds.Services, ResourceKinds.Pods)
{
    private const string ManagedBy = "endpointslice.kubernetes.io/managed-by";
    private const string TriggerTime = "endpoints.kubernetes.io/last-change-trigger-time";

    protected override void BeginRound()
    {
        // The slices have an owner reference. Endpoints have none, as in a real cluster.
        foreach (StoredObject endpoints in Registry.List(ResourceKinds.Endpoints))
        {
            bool isOwn = endpoints.Json.Text("metadata", "annotations", TriggerTime) is not null;
            if (isOwn && Registry.Find(ResourceKinds.Services, endpoints.Namespace, endpoints.Name) is null)
            {
                Registry.Delete(
                    ResourceKinds.Endpoints,
                    endpoints.Namespace,
                    endpoints.Name,
                    new DeleteRequest(Uid: endpoints.Uid)
                );
            }
        }
    }

    protected override TimeSpan? Sync(StoredObject service)
    {
        IReadOnlyDictionary<string, string> selected = service.Json.Map("spec", "selector");
        if (service.IsBeingDeleted || selected.Count == 0 || service.Json.Text("spec", "type") == "ExternalName")
        {
            return null;
        }

        ObjectSelector selector = ObjectSelector.OfMap(selected);
        StoredObject[] pods =
        [
            .. Registry
                .List(ResourceKinds.Pods, service.Namespace)
                .Where(pod =>
                    selector.Matches(pod.Json)
                    && pod.Json.Text("status", "podIP") is not null
                    && !PodState.HasFinished(pod.Json)
                ),
        ];
        bool publishesAll = service.Json.Truth("spec", "publishNotReadyAddresses") == true;
        var labels = (JsonObject)(service.Labels ?? []).DeepClone();
        if (service.Json.Text("spec", "clusterIP") == "None")
        {
            labels["service.kubernetes.io/headless"] = string.Empty;
        }

        var ports = new JsonArray([
            .. service.Json.Items("spec", "ports").Select(port => Port(port, pods)).OfType<JsonNode>(),
        ]);
        Write(ResourceKinds.Endpoints, service, labels, Endpoints(service, pods, ports, publishesAll));
        labels = (JsonObject)labels.DeepClone();
        labels["kubernetes.io/service-name"] = service.Name;
        labels[ManagedBy] = "endpointslice-controller.k8s.io";
        Write(
            ResourceKinds.EndpointSlices,
            service,
            labels,
            new JsonObject
            {
                ["addressType"] = "IPv4",
                ["endpoints"] = new JsonArray([.. pods.Select(pod => SliceEntry(service, pod, publishesAll))]),
                ["ports"] = ports.DeepClone(),
            }
        );
        return null;
    }

    private static JsonObject Endpoints(StoredObject service, StoredObject[] pods, JsonArray ports, bool publishesAll)
    {
        ILookup<bool, JsonNode> addresses = pods.Where(pod => publishesAll || !pod.IsBeingDeleted)
            .ToLookup(
                pod => publishesAll || PodState.IsReady(pod.Json),
                pod => (JsonNode)Address(service, pod, "ip", pod.Json.Text("status", "podIP"))
            );
        var subset = new JsonObject();
        if (addresses[true].Any())
        {
            subset["addresses"] = new JsonArray([.. addresses[true]]);
        }

        if (addresses[false].Any())
        {
            subset["notReadyAddresses"] = new JsonArray([.. addresses[false]]);
        }

        if (subset.Count == 0)
        {
            return [];
        }

        subset["ports"] = ports.DeepClone();
        return new JsonObject { ["subsets"] = new JsonArray(subset) };
    }

    private static JsonObject SliceEntry(StoredObject service, StoredObject pod, bool publishesAll)
    {
        bool isReady = PodState.IsReady(pod.Json);
        JsonObject entry = Address(service, pod, "addresses", new JsonArray(pod.Json.Text("status", "podIP")));
        entry["conditions"] = new JsonObject
        {
            ["ready"] = publishesAll || (isReady && !pod.IsBeingDeleted),
            ["serving"] = isReady,
            ["terminating"] = pod.IsBeingDeleted,
        };
        return entry;
    }

    private static JsonObject Address(StoredObject service, StoredObject pod, string field, JsonNode? address)
    {
        var json = new JsonObject
        {
            [field] = address,
            ["nodeName"] = PodState.Node(pod.Json),
            ["targetRef"] = new JsonObject
            {
                ["kind"] = "Pod",
                ["namespace"] = pod.Namespace,
                ["name"] = pod.Name,
                ["uid"] = pod.Uid,
            },
        };
        if (pod.Json.Text("spec", "hostname") is { } hostname && pod.Json.Text("spec", "subdomain") == service.Name)
        {
            json["hostname"] = hostname;
        }

        return json;
    }

    // The number behind a named target port is read from the first Pod: the Pods of one Service are assumed to agree on
    // it.
    private static JsonObject? Port(JsonObject port, StoredObject[] pods)
    {
        string protocol = port.Text("protocol") ?? "TCP";
        string? name = port.Text("targetPort");
        long? number =
            name is null ? port.Number("targetPort") ?? port.Number("port")
            : long.TryParse(name, CultureInfo.InvariantCulture, out long digits) ? digits
            : pods.SelectMany(static pod => pod.Json.Items("spec", "containers"))
                .SelectMany(static container => container.Items("ports"))
                .FirstOrDefault(item => item.Text("name") == name && (item.Text("protocol") ?? "TCP") == protocol)
                .Number("containerPort");
        var json = new JsonObject { ["port"] = number, ["protocol"] = protocol };
        if (port.Text("name") is { Length: > 0 } portName)
        {
            json["name"] = portName;
        }

        return number is null ? null : json;
    }

    private void Write(ResourceKind kind, StoredObject service, JsonObject labels, JsonObject content)
    {
        StoredObject? known = Registry.Find(kind, service.Namespace, service.Name);
        bool isSame =
            known is not null
            && JsonNode.DeepEquals(known.Labels ?? [], labels)
            && JsonNode.DeepEquals(known.Json["subsets"], content["subsets"])
            && JsonNode.DeepEquals(known.Json["endpoints"], content["endpoints"])
            && JsonNode.DeepEquals(known.Json["ports"], content["ports"]);
        if (isSame)
        {
            return;
        }

        var metadata = new JsonObject
        {
            ["name"] = service.Name,
            ["labels"] = labels.DeepClone(),
            ["annotations"] = new JsonObject { [TriggerTime] = JsonText.Timestamp(Now) },
        };
        if (kind == ResourceKinds.EndpointSlices)
        {
            metadata["ownerReferences"] = new JsonArray(Owner.Reference(service));
        }

        content["metadata"] = metadata;
        if (known is null)
        {
            Registry.Create(kind, service.Namespace, content, WriteRequest.Controller);
        }
        else
        {
            Registry.Update(
                kind,
                service.Namespace,
                service.Name,
                _ => (JsonObject)content.DeepClone(),
                WriteRequest.Controller
            );
        }
    }
}
