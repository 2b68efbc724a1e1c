using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Writes the Endpoints and the EndpointSlice of each Service that has a selector.</summary>
internal sealed class EndpointController(ControllerContext context)
    : Controller(context, "endpoint-controller", ResourceKinds.Services, ResourceKinds.Pods)
{
    private const string ManagedByLabel = "endpointslice.kubernetes.io/managed-by";
    private const string TriggerTimeAnnotation = "endpoints.kubernetes.io/last-change-trigger-time";

    protected override void BeginRound()
    {
        // The slices have an owner reference. Endpoints have none, as in a real cluster.
        foreach (StoredObject endpoints in Registry.List(ResourceKinds.Endpoints))
        {
            bool isManaged = endpoints.Json.GetString("metadata", "annotations", TriggerTimeAnnotation) is not null;
            if (isManaged && Registry.Find(ResourceKinds.Services, endpoints.Namespace, endpoints.Name) is null)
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
        IReadOnlyDictionary<string, string> selectorLabels = service.Json.GetStringMap("spec", "selector");
        if (
            service.IsBeingDeleted
            || selectorLabels.Count == 0
            || service.Json.GetString("spec", "type") == "ExternalName"
        )
        {
            return null;
        }

        ObjectSelector selector = ObjectSelector.FromLabels(selectorLabels);
        StoredObject[] pods =
        [
            .. Registry
                .List(ResourceKinds.Pods, service.Namespace)
                .Where(pod =>
                    selector.Matches(pod.Json)
                    && pod.Json.GetString("status", "podIP") is not null
                    && !PodState.HasFinished(pod.Json)
                ),
        ];
        bool publishesNotReady = service.Json.GetBoolean("spec", "publishNotReadyAddresses") == true;
        var labels = (JsonObject)(service.Labels ?? []).DeepClone();
        if (service.Json.GetString("spec", "clusterIP") == "None")
        {
            labels["service.kubernetes.io/headless"] = string.Empty;
        }

        var ports = new JsonArray([
            .. service.Json.GetObjects("spec", "ports").Select(port => BuildPort(port, pods)).OfType<JsonNode>(),
        ]);
        WriteIfChanged(
            ResourceKinds.Endpoints,
            service,
            labels,
            BuildEndpoints(service, pods, ports, publishesNotReady)
        );
        labels = (JsonObject)labels.DeepClone();
        labels["kubernetes.io/service-name"] = service.Name;
        labels[ManagedByLabel] = "endpointslice-controller.k8s.io";
        WriteIfChanged(
            ResourceKinds.EndpointSlices,
            service,
            labels,
            new JsonObject
            {
                ["addressType"] = "IPv4",
                ["endpoints"] = new JsonArray([
                    .. pods.Select(pod => BuildSliceEntry(service, pod, publishesNotReady)),
                ]),
                ["ports"] = ports.DeepClone(),
            }
        );
        return null;
    }

    private static JsonObject BuildEndpoints(
        StoredObject service,
        StoredObject[] pods,
        JsonArray ports,
        bool publishesNotReady
    )
    {
        var readyAddresses = new JsonArray();
        var notReadyAddresses = new JsonArray();
        foreach (StoredObject pod in pods.Where(pod => publishesNotReady || !pod.IsBeingDeleted))
        {
            JsonNode address = BuildAddress(service, pod, "ip", pod.Json.GetString("status", "podIP"));
            if (publishesNotReady || PodState.IsReady(pod.Json))
            {
                readyAddresses.Add(address);
            }
            else
            {
                notReadyAddresses.Add(address);
            }
        }

        var subset = new JsonObject();
        if (readyAddresses.Count > 0)
        {
            subset["addresses"] = readyAddresses;
        }

        if (notReadyAddresses.Count > 0)
        {
            subset["notReadyAddresses"] = notReadyAddresses;
        }

        if (subset.Count == 0)
        {
            return [];
        }

        subset["ports"] = ports.DeepClone();
        return new JsonObject { ["subsets"] = new JsonArray(subset) };
    }

    private static JsonObject BuildSliceEntry(StoredObject service, StoredObject pod, bool publishesNotReady)
    {
        bool isReady = PodState.IsReady(pod.Json);
        JsonObject entry = BuildAddress(
            service,
            pod,
            "addresses",
            new JsonArray(pod.Json.GetString("status", "podIP"))
        );
        entry["conditions"] = new JsonObject
        {
            ["ready"] = publishesNotReady || (isReady && !pod.IsBeingDeleted),
            ["serving"] = isReady,
            ["terminating"] = pod.IsBeingDeleted,
        };
        return entry;
    }

    private static JsonObject BuildAddress(StoredObject service, StoredObject pod, string field, JsonNode? address)
    {
        var json = new JsonObject
        {
            [field] = address,
            ["nodeName"] = PodState.GetNodeName(pod.Json),
            ["targetRef"] = new JsonObject
            {
                ["kind"] = "Pod",
                ["namespace"] = pod.Namespace,
                ["name"] = pod.Name,
                ["uid"] = pod.Uid,
            },
        };
        if (
            pod.Json.GetString("spec", "hostname") is { } hostname
            && pod.Json.GetString("spec", "subdomain") == service.Name
        )
        {
            json["hostname"] = hostname;
        }

        return json;
    }

    // The number behind a named target port is read from the first Pod: the Pods of one Service are assumed to agree on
    // it.
    private static JsonObject? BuildPort(JsonObject port, StoredObject[] pods)
    {
        string protocol = port.GetString("protocol") ?? "TCP";
        long? number = FindTargetPort(port, protocol, pods);
        var json = new JsonObject { ["port"] = number, ["protocol"] = protocol };
        if (port.GetString("name") is { Length: > 0 } portName)
        {
            json["name"] = portName;
        }

        return number is null ? null : json;
    }

    private static long? FindTargetPort(JsonObject servicePort, string protocol, StoredObject[] pods)
    {
        string? name = servicePort.GetString("targetPort");
        if (name is null)
        {
            return servicePort.GetNumber("targetPort") ?? servicePort.GetNumber("port");
        }

        if (long.TryParse(name, CultureInfo.InvariantCulture, out long number))
        {
            return number;
        }

        JsonObject? containerPort = pods.SelectMany(static pod => pod.Json.GetObjects("spec", "containers"))
            .SelectMany(static container => container.GetObjects("ports"))
            .FirstOrDefault(port =>
                port.GetString("name") == name && (port.GetString("protocol") ?? "TCP") == protocol
            );
        return containerPort.GetNumber("containerPort");
    }

    private void WriteIfChanged(ResourceKind kind, StoredObject service, JsonObject labels, JsonObject content)
    {
        StoredObject? existingObject = Registry.Find(kind, service.Namespace, service.Name);
        bool isSame =
            existingObject is not null
            && JsonNode.DeepEquals(existingObject.Labels ?? [], labels)
            && JsonNode.DeepEquals(existingObject.Json["subsets"], content["subsets"])
            && JsonNode.DeepEquals(existingObject.Json["endpoints"], content["endpoints"])
            && JsonNode.DeepEquals(existingObject.Json["ports"], content["ports"]);
        if (isSame)
        {
            return;
        }

        var metadata = new JsonObject
        {
            ["name"] = service.Name,
            ["labels"] = labels.DeepClone(),
            ["annotations"] = new JsonObject { [TriggerTimeAnnotation] = JsonText.FormatTimestamp(Now) },
        };
        if (kind == ResourceKinds.EndpointSlices)
        {
            metadata["ownerReferences"] = new JsonArray(Owner.CreateReference(service));
        }

        content["metadata"] = metadata;
        if (existingObject is null)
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
