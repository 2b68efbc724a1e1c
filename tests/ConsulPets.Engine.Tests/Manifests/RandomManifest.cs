using System.Globalization;

namespace ConsulPets.Engine.Tests.Manifests;

/// <summary>
/// Writes a PetSet with random order, style, indentation, comments, line endings, and quotation marks. Lines that the
/// conversion must not change end with the comment "kept".
/// </summary>
internal static class RandomManifest
{
    public static string Write(int seed)
    {
        var random = new Random(seed);
        string indent = random.Next(3) switch
        {
            0 => "  ",
            1 => "    ",
            _ => "   ",
        };
        string Quote(string value) =>
            random.Next(3) switch
            {
                0 => $"\"{value}\"",
                1 => $"'{value}'",
                _ => value,
            };
        string[] Shuffle(params string[] parts) => [.. parts.OrderBy(_ => random.Next())];
        string Indent(string text, int depth) =>
            string.Join(
                '\n',
                text.Split('\n')
                    .Select(line => line.Length == 0 ? line : string.Concat(Enumerable.Repeat(indent, depth)) + line)
            );
        string Comment() =>
            random.Next(4) == 0
                ? $"# note {random.Next(1000).ToString(CultureInfo.InvariantCulture)} # kept\n"
                : string.Empty;
        string dash = "-" + indent[1..];
        string Item(params string[] lines) => dash + string.Join('\n' + indent, lines);

        string recursor =
            random.Next(2) == 0 ? $"{dash}-recursor\n{dash}{Quote("8.8.8.8")}" : $"{dash}-recursor=8.8.8.8";
        string arguments =
            random.Next(3) == 0
                ? "args: [agent, -server, -recursor, 8.8.8.8, \"-ui\"]"
                : $"args:\n{string.Join('\n', Shuffle($"{dash}agent # kept", $"{dash}\"-server\" # kept", recursor))}";
        string mounts =
            random.Next(3) == 0
                ? "volumeMounts: [{name: ca, mountPath: /etc/ssl/certs}, {name: data, mountPath: /data}]"
                : "volumeMounts:\n"
                    + string.Join(
                        '\n',
                        Shuffle(
                            Item("name: ca", "mountPath: /etc/ssl/certs/"),
                            Item("mountPath: /data", "name: data # kept"),
                            Item("name: other # kept", "mountPath: /other # kept")
                        )
                    );
        string[] container = Shuffle(
            "name: consul # kept",
            $"image: {Quote("hashicorp/consul:1.9.0")} # kept",
            "imagePullPolicy: Always",
            arguments,
            mounts
        );
        string volumes =
            random.Next(3) == 0
                ? "volumes: [{name: data, emptyDir: {}}, {hostPath: {path: /usr/share/ca-certificates}, "
                    + "name: ca}, {name: other, emptyDir: {}}]"
                : "volumes:\n"
                    + string.Join(
                        '\n',
                        Shuffle(
                            Item("name: data # kept", "emptyDir: {} # kept"),
                            Item("name: ca", $"hostPath:\n{indent}{indent}path: /usr"),
                            Item("emptyDir: {} # kept", "name: other # kept")
                        )
                    );
        string podSpec = string.Join(
            '\n',
            Shuffle(
                "terminationGracePeriodSeconds: 0",
                $"{Comment()}containers:\n"
                    + $"{dash}{string.Join('\n' + indent, container.Select(part => part.Replace("\n", "\n" + indent, StringComparison.Ordinal)))}",
                volumes
            )
        );
        string annotations =
            random.Next(2) == 0
                ? "annotations: {pod.alpha.kubernetes.io/initialized: \"true\"}"
                : $"annotations:\n{indent}pod.alpha.kubernetes.io/initialized: "
                    + $"'true'{(random.Next(2) == 0 ? $"\n{indent}team: a # kept" : string.Empty)}";
        string metadata = string.Join(
            '\n',
            Shuffle(
                random.Next(2) == 0 ? "labels: {app: consul}" : $"labels:\n{indent}app: {Quote("consul")} # kept",
                annotations
            )
        );
        string template = string.Join(
            '\n',
            Shuffle($"metadata:\n{Indent(metadata, 1)}", $"spec:\n{Indent(podSpec, 1)}")
        );
        string spec = string.Join(
            '\n',
            Shuffle("serviceName: consul # kept", "replicas: 3 # kept", $"{Comment()}template:\n{Indent(template, 1)}")
        );
        string text = string.Join(
            '\n',
            Shuffle(
                $"apiVersion: {Quote("apps/v1alpha1")}",
                $"kind: {Quote("PetSet")}",
                $"metadata:\n{indent}name: consul # kept",
                $"spec:\n{Indent(spec, 1)}"
            )
        );
        string configMap =
            "\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: x} # kept\ndata:\n  text: |\n"
            + "    line # kept\n\n    {{ not ours }} # kept\n";
        if (random.Next(2) == 0)
        {
            text = "# first # kept\n---\n" + text + configMap;
        }
        else
        {
            int omittedNewlines = random.Next(2);
            text += configMap[..^omittedNewlines];
        }

        string lineEnding = random.Next(3) == 0 ? "\r\n" : "\n";
        return text.ReplaceLineEndings(lineEnding);
    }
}
