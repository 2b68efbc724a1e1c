using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Admission;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Creates the objects that a new cluster has: namespaces, nodes, and the default StorageClass.</summary>
internal static class Bootstrap
{
    public static void CreateInitialObjects(ControllerContext context)
    {
        foreach (string name in (string[])["default", "kube-public", "kube-system"])
        {
            Create(
                context,
                ResourceKinds.Namespaces,
                name,
                new JsonObject
                {
                    ["metadata"] = new JsonObject
                    {
                        ["labels"] = new JsonObject { ["kubernetes.io/metadata.name"] = name },
                    },
                    ["spec"] = new JsonObject { ["finalizers"] = new JsonArray("kubernetes") },
                    ["status"] = new JsonObject { ["phase"] = "Active" },
                }
            );
        }

        for (int number = 1; number <= context.Nodes; number++)
        {
            string name = string.Create(CultureInfo.InvariantCulture, $"sandbox-{number}");
            char zone = (char)('a' + ((number - 1) % 26));
            Create(context, ResourceKinds.Nodes, name, BuildNode(name, zone, context.Images));
            NodeController.RecordHeartbeat(context.Registry, name);
        }

        Create(
            context,
            ResourceKinds.StorageClasses,
            "standard",
            new JsonObject
            {
                ["metadata"] = new JsonObject
                {
                    ["annotations"] = new JsonObject { [Defaults.DefaultClassAnnotation] = "true" },
                },
                ["provisioner"] = ClaimController.Provisioner,
                ["reclaimPolicy"] = "Delete",
                ["volumeBindingMode"] = "Immediate",
            }
        );
    }

    private static void Create(ControllerContext context, ResourceKind kind, string name, JsonObject json)
    {
        json.GetOrAddObject("metadata")["name"] = name;
        context.Registry.Create(kind, string.Empty, json, WriteRequest.Controller);
    }

    private static JsonObject BuildNode(string name, char zone, IReadOnlyList<string> images)
    {
        string architecture = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64";
        var resources = new JsonObject
        {
            ["cpu"] = Environment.ProcessorCount.ToString(CultureInfo.InvariantCulture),
            ["memory"] = string.Create(
                CultureInfo.InvariantCulture,
                $"{GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 1024}Ki"
            ),
            ["pods"] = "110",
        };
        return new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["labels"] = new JsonObject
                {
                    ["kubernetes.io/arch"] = architecture,
                    ["kubernetes.io/hostname"] = name,
                    ["kubernetes.io/os"] = "linux",
                    ["topology.kubernetes.io/region"] = "sandbox",
                    ["topology.kubernetes.io/zone"] = $"zone-{zone}",
                },
            },
            ["spec"] = new JsonObject(),
            ["status"] = new JsonObject
            {
                ["capacity"] = resources,
                ["allocatable"] = resources.DeepClone(),
                ["addresses"] = new JsonArray(
                    new JsonObject { ["type"] = "InternalIP", ["address"] = "127.0.0.1" },
                    new JsonObject { ["type"] = "Hostname", ["address"] = name }
                ),
                ["nodeInfo"] = new JsonObject
                {
                    ["architecture"] = architecture,
                    ["operatingSystem"] = "linux",
                    ["osImage"] = "ConsulPets sandbox",
                    ["kernelVersion"] = Environment.OSVersion.Version.ToString(),
                    ["containerRuntimeVersion"] = "process://1.0.0",
                    ["kubeletVersion"] = "v1.31.0",
                },
                ["images"] = new JsonArray([
                    .. images.Select(static image => new JsonObject
                    {
                        ["names"] = new JsonArray(image),
                        ["sizeBytes"] = 1,
                    }),
                ]),
            },
        };
    }
}
