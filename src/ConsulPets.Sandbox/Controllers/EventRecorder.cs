using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>
/// Writes events. The name of an event is derived from its content, so a repeated event is counted instead of written
/// again.
/// </summary>
internal sealed class EventRecorder(ObjectRegistry registry)
{
    /// <param name="involvedObject">The object that the event is about.</param>
    /// <param name="type"><c>Normal</c> or <c>Warning</c>.</param>
    /// <param name="reason">A word such as <c>SuccessfulCreate</c>.</param>
    /// <param name="message">The sentence.</param>
    /// <param name="component">The reporting component, such as <c>kubelet</c>.</param>
    /// <param name="fieldPath">A part of the object, such as <c>spec.containers{consul}</c>.</param>
    /// <param name="countsRepeats">False for a state that each round of a controller reports again.</param>
    public void Record(
        StoredObject involvedObject,
        string type,
        string reason,
        string message,
        string component,
        string? fieldPath = null,
        bool countsRepeats = true
    )
    {
        string namespaceName = involvedObject.Namespace.Length == 0 ? "default" : involvedObject.Namespace;
        byte[] hash = SHA256.HashData(
            Encoding.UTF8.GetBytes($"{involvedObject.Uid}\n{type}\n{reason}\n{message}\n{component}\n{fieldPath}")
        );
        string name = $"{involvedObject.Name}.{Convert.ToHexStringLower(hash.AsSpan(0, 8))}";
        string now = JsonText.FormatTimestamp(registry.Clock.GetUtcNow());
        var request = new WriteRequest(component);
        try
        {
            if (registry.Find(ResourceKinds.Events, namespaceName, name) is null)
            {
                registry.Create(ResourceKinds.Events, namespaceName, BuildEvent(), request);
            }
            else if (countsRepeats)
            {
                registry.Update(ResourceKinds.Events, namespaceName, name, IncrementCount, request);
            }
        }
        catch (ApiException)
        {
            // The namespace is gone, or another writer was faster. An event is not worth a retry.
        }

        JsonObject BuildEvent()
        {
            var reference = new JsonObject
            {
                ["kind"] = involvedObject.Json.GetString("kind"),
                ["namespace"] = involvedObject.Namespace,
                ["name"] = involvedObject.Name,
                ["uid"] = involvedObject.Uid,
                ["apiVersion"] = involvedObject.Json.GetString("apiVersion"),
                ["resourceVersion"] = involvedObject.Revision.ToString(CultureInfo.InvariantCulture),
                ["fieldPath"] = fieldPath ?? string.Empty,
            };
            return new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = name },
                ["involvedObject"] = reference,
                ["type"] = type,
                ["reason"] = reason,
                ["message"] = message,
                ["source"] = new JsonObject { ["component"] = component },
                ["reportingComponent"] = component,
                ["reportingInstance"] = string.Empty,
                ["firstTimestamp"] = now,
                ["lastTimestamp"] = now,
                ["count"] = 1,
            };
        }

        JsonObject IncrementCount(JsonObject json)
        {
            json["count"] = (json.GetNumber("count") ?? 1) + 1;
            json["lastTimestamp"] = now;
            return json;
        }
    }
}
