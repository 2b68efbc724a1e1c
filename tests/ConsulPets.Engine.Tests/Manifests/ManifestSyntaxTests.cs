using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public class ManifestSyntaxTests : ConversionTest
{
    [Fact]
    public void Comments_order_and_line_endings_are_preserved()
    {
        string text = """
            # the company's consul
            apiVersion: apps/v1alpha1   # old
            kind: "PetSet"
            metadata:
              name: consul
            spec:
              template:   # of the pods
                spec:
                  containers:
                  # the server
                  - image:   consul:1.9   # pinned
                    name: consul
                    args:
                      - agent
                      # a public one
                      - -recursor=8.8.8.8
                      - -server   # the last
                    volumeMounts: []
                metadata:
                  labels:
                    app: 'consul'
                  annotations:
                    # the gate
                    pod.alpha.kubernetes.io/initialized: "true"
              serviceName: consul
            # the end
            """.ReplaceLineEndings("\r\n");
        string expected = """
            # the company's consul
            apiVersion: apps/v1   # old
            kind: "StatefulSet"
            metadata:
              name: consul
            spec:
              template:   # of the pods
                spec:
                  containers:
                  # the server
                  - image:   consul:1.9   # pinned
                    name: consul
                    args:
                      - agent
                      # a public one
                      - -server   # the last
                    volumeMounts: []
                metadata:
                  labels:
                    app: 'consul'
              serviceName: consul
              selector:
                matchLabels:
                  app: consul
              updateStrategy:
                type: OnDelete
            # the end
            """.ReplaceLineEndings("\r\n");
        Assert.Equal(expected, Examples.Converted(text).Text);
    }

    [Theory]
    [InlineData("\t")]
    [InlineData("\n\t")]
    [InlineData("\t\r\n\t\r\n")]
    public void JSON_can_have_tabs_around_each_value(string space)
    {
        const string Json = """
             { "apiVersion" : "v1" , "kind" : "X" , "metadata" : { "name" : "a" } , "b" : [ 1 , true , null ] }
            """;
        string text = $"{Json} ".Replace(" ", space, StringComparison.Ordinal);
        Assert.Equal(
            Json.Replace(" ", string.Empty, StringComparison.Ordinal),
            Assert.Single(ManifestConverter.Read(text, null)).ToJsonString()
        );
    }

    [Fact]
    public void A_JSON_manifest_stays_JSON()
    {
        const string Json =
            "{\n\t\"apiVersion\": \"apps/v1alpha1\",\n\t\"kind\": \"PetSet\",\n\t\"metadata\": {\"name\": "
            + "\"consul\"},\n\t\"spec\": {\n\t\t\"template\": {\"metadata\": {\"labels\": {\"app\": "
            + "\"consul\"}, \"annotations\": {\"pod.alpha.kubernetes.io/initialized\": \"true\"}}, \"spec\": "
            + "{\"containers\": [{\"name\": \"zk\", \"image\": \"zk\", \"args\": [\"a\\tb\", "
            + "\"\\ud83d\\ude00\"]}]}}\n\t}\n}\n";
        ConvertedManifest converted = Examples.Converted(Json);
        using var read = System.Text.Json.JsonDocument.Parse(converted.Text);
        Assert.Equal("StatefulSet", read.RootElement.GetProperty("kind").GetString());
        Assert.Equal(
            "consul",
            read.RootElement.GetProperty("spec")
                .GetProperty("selector")
                .GetProperty("matchLabels")
                .GetProperty("app")
                .GetString()
        );
        Assert.Equal(
            ["a\tb", "\U0001F600"],
            (object?[])At(converted.Manifests[0], "spec", "template", "spec", "containers", "0", "args")!
        );
    }

    [Fact]
    public void A_List_is_read_as_several_objects()
    {
        string items = string.Concat(
            Set.Split('\n').Select(static (line, index) => (index == 0 ? "- " : "  ") + line + "\n")
        );
        ConvertedManifest converted = Examples.Converted(
            $"apiVersion: v1\nkind: List\nitems:\n{items}- apiVersion: v1\n  kind: ConfigMap\n"
                + "  metadata: { name: x, uid: 1 }\n"
        );
        Assert.Equal(["StatefulSet", "ConfigMap"], converted.Manifests.Select(static manifest => manifest.Kind));
        Assert.Equal("apps/v1", converted.Manifests[0].ApiVersion);
        Assert.Contains(
            "metadata.uid",
            converted.Changes().Single(static change => change.Contains("uid", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Anchors_aliases_and_merged_mappings_are_read_like_in_kubectl()
    {
        const string Text = """
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: { name: zk, labels: &labels { app: zk, mode: 0440, on: yes, version: "1.0" } }
            spec:
              selector: { matchLabels: &selector { app: zk } }
              template:
                metadata: { labels: { <<: *selector, tier: a } }
                spec: { containers: [ { name: zk, image: zk, env: [ { name: A, value: !!str 1 } ] } ] }
            """;
        ConsulPetManifest manifest = Assert.Single(Examples.Converted(Text).Manifests);
        Assert.Equal(288L, At(manifest, "metadata", "labels", "mode"));
        Assert.Equal(true, At(manifest, "metadata", "labels", "on"));
        Assert.Equal("1.0", At(manifest, "metadata", "labels", "version"));
        Assert.Equal("zk", At(manifest, "spec", "template", "metadata", "labels", "app"));
        Assert.Equal("1", At(manifest, "spec", "template", "spec", "containers", "0", "env", "0", "value"));
    }

    [Fact]
    public void Manifests_in_random_styles_are_converted_without_other_changes()
    {
        for (int seed = 0; seed < Tier.Cases(1000); seed++)
        {
            string text = RandomManifest.Write(seed);
            ConvertedManifest converted;
            try
            {
                converted = Examples.Converted(text);
            }
            catch (ConsulPetsException exception)
            {
                throw new InvalidOperationException($"seed {seed}: {exception.Message}\n{text}", exception);
            }

            ConsulPetManifest set = converted.Manifests.Single(static manifest => manifest.Kind == "StatefulSet");
            Assert.True(
                set.ApiVersion == "apps/v1" && Equals(At(set, "spec", "selector", "matchLabels", "app"), "consul"),
                $"seed {seed}\n{converted.Text}"
            );
            Assert.True(
                At(set, "spec", "template", "spec", "containers", "0", "args") is object?[] arguments
                    && !arguments.Contains("8.8.8.8"),
                $"seed {seed}\n{converted.Text}"
            );
            int from = 0;
            foreach (
                string line in text.Split('\n').Where(static line => line.Contains("# kept", StringComparison.Ordinal))
            )
            {
                int index = converted.Text.IndexOf(line, from, StringComparison.Ordinal);
                Assert.True(
                    index >= 0,
                    $"seed {seed}: '{line}' is missing or has moved\n{text}\n-----\n{converted.Text}"
                );
                from = index + line.Length;
            }
        }
    }

    [Fact]
    public void A_dash_in_a_comment_does_not_start_an_item()
    {
        string text = Examples.PetSet.Replace(
            "        - name: ca-certificates\n          mountPath: /etc/ssl/certs\n",
            "        - # the node's own - certs\n          name: ca-certificates\n"
                + "          mountPath: /etc/ssl/certs\n",
            StringComparison.Ordinal
        );
        Assert.Contains("own - certs", text, StringComparison.Ordinal);
        ConvertedManifest converted = ManifestConverter.Convert(text, null);
        Assert.Equal(
            "consul-data",
            At(converted.Manifests[1], "spec", "template", "spec", "containers", "0", "volumeMounts", "0", "name")
        );
    }

    [Fact]
    public void A_merged_selector_is_read()
    {
        const string Text =
            "apiVersion: apps/v1beta1\nkind: StatefulSet\nmetadata: { name: x, labels: &labels { app: "
            + "x } }\nspec:\n  selector: { matchLabels: { <<: *labels } }\n"
            + "  template: { metadata: { labels: *labels }, spec: { containers: [] } }\n";
        Assert.Equal("apps/v1", ManifestConverter.Convert(Text, null).Manifests.Single().ApiVersion);
    }
}
