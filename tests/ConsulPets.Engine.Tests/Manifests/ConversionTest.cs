using System.Collections.Specialized;

namespace ConsulPets.Engine.Tests.Manifests;

/// <summary>The manifest that the tests of the converter start from.</summary>
public abstract class ConversionTest
{
    // Each test changes one part of this manifest.
    private protected const string Set = """
        apiVersion: apps/v1beta1
        kind: StatefulSet
        metadata: { name: consul }
        spec:
          serviceName: consul
          replicas: 3
          updateStrategy: { type: RollingUpdate }
          selector: { matchLabels: { app: consul } }
          template:
            metadata:
              labels: { app: consul }
            spec:
              containers:
              - name: consul
                image: hashicorp/consul:1.21.4
                args: [agent, -server]
                volumeMounts:
                - { name: data, mountPath: /consul/data }
          volumeClaimTemplates:
          - metadata: { name: data }
        """;

    private protected static object? At(ConsulPetManifest manifest, params string[] path)
    {
        object? value = manifest.Content;
        foreach (string part in path)
        {
            value =
                value is OrderedDictionary map ? map[part]
                : value is object?[] list ? list[int.Parse(part, System.Globalization.CultureInfo.InvariantCulture)]
                : null;
        }

        return value;
    }
}
