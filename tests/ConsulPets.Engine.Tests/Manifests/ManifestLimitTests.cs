using ConsulPets.Engine.Manifests;
using static ConsulPets.Engine.Tests.Mutations;

namespace ConsulPets.Engine.Tests.Manifests;

public sealed class ManifestLimitTests
{
    private const string Map = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n";

    [Theory]
    [InlineData("aliases of a text", "ManifestTooLarge", "characters")]
    [InlineData("values", "ManifestTooLarge", "1000000 values")]
    [InlineData("aliases in many documents", "ManifestInvalid", "aliases expand to more")]
    [InlineData("nested aliases", "ManifestInvalid", "line 5, column 69: the values are nested more than 100 levels")]
    [InlineData("chain of merges", "ManifestInvalid", "100 levels")]
    [InlineData("long version of a list", "ManifestTooLarge", "conversion")]
    [InlineData("backslashes", "ManifestInvalid", "quoted scalar")]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Manifest_beyond_a_limit_is_refused(string kind, string id, string expected)
    {
        string text = kind switch
        {
            "aliases of a text" => $"{Map}s: &s {Repeat("x", 100_000)}\nl: [{Repeat("*s,", 200)}]",
            "values" => $"{Map}l: [{Repeat("1,", 1_000_000)}]",
            "aliases in many documents" => Repeat(
                $"---\n{Map}a: &a [{Repeat("1,", 200)}]\nb: [{Repeat("*a,", 200)}]\n",
                30
            ),
            "nested aliases" => $"{Map}a: &a {Nested(60, "x")}\nb: &bbb {Nested(60, "*a")}",
            "chain of merges" => $"{Map}a: &a0 {{}}\n"
                + $"{string.Concat(Enumerable.Range(0, 150).Select(static index => $"a{index}: &a{index + 1} {{<<: *a{index}}}\n"))}",
            "long version of a list" =>
                $"apiVersion: {Repeat("v", 100_000)}\nkind: AList\nitems: [{Repeat("{a: b},", 200)}]",
            _ => $"{Map}a: \"{Repeat("\\", 100)}\n",
        };
        ConsulPetsException error = await Assert.ThrowsAsync<ConsulPetsException>(() => ConvertAsync(text));
        Assert.Equal(id, $"{error.ErrorId}");
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nesting_up_to_the_limit_is_converted() =>
        Assert.Single((await ConvertAsync($"{Map}status: &s {Nested(99, "x")}\nb: *s\n")).Manifests);

    [Fact]
    public async Task Long_command_is_converted()
    {
        string container = $"{{name: a, image: a, args: [{Repeat("agent ", 150_000)}\u2013]}}";
        string template = $"{{metadata: {{labels: {{a: b}}}}, spec: {{containers: [{container}]}}}}";
        Assert.Single(
            (
                await ConvertAsync(
                    $"apiVersion: apps/v1\nkind: DaemonSet\nmetadata: {{name: a}}\nspec: {{template: {template}}}"
                )
            ).Manifests
        );
    }

    [Theory]
    [InlineData("global:\n  name: consul\nserver:\n  replicas: 3\n", "no apiVersion")]
    [InlineData("apiVersion: v2\nname: consul\nversion: 1.9.0\n", "no kind")]
    [InlineData("""[{"key": "a", "flags": 0, "value": "MQ=="}]""", "a mapping")]
    [InlineData("apiVersion: v1\nclusters: []\nkind: Config\n", "no metadata")]
    [InlineData("""{"datacenter": "dc1", "server": true}""", "no apiVersion")]
    public async Task Other_kind_of_file_is_refused_with_the_expected_kind(string text, string problem)
    {
        ConsulPetsException error = await Assert.ThrowsAsync<ConsulPetsException>(() => ConvertAsync(text));
        Assert.Equal(ErrorId.ManifestInvalid, error.ErrorId);
        Assert.Contains(problem, error.Message, StringComparison.Ordinal);
        Assert.Matches("Kubernetes objects as YAML or JSON.*helm template", error.RecommendedAction);
    }

    [Theory]
    [InlineData("""{"a": 1, "a": 2}""")]
    [InlineData("""{"a": "\ud800"}""")]
    public async Task Annotation_with_unusable_JSON_is_refused(string json)
    {
        string template = $$"""
                metadata:
                  labels: {a: b}
                  annotations: {scheduler.alpha.kubernetes.io/affinity: '{{json}}'}
                spec:
                  containers: [{name: a, image: a}]
            """;
        string text = $"apiVersion: apps/v1alpha1\nkind: PetSet\nmetadata: {{name: a}}\nspec:\n  template:\n{template}";
        Assert.Equal(
            ErrorId.ManifestNotConvertible,
            (await Assert.ThrowsAsync<ConsulPetsException>(() => ConvertAsync(text))).ErrorId
        );
    }

    [Fact]
    public async Task Snapshot_is_refused_with_the_expected_kind()
    {
        string path = Path.Combine(AppContext.BaseDirectory, "Recorded", "consul-1.22", "snapshot.snap");
        ConsulPetsException error = await Assert.ThrowsAsync<ConsulPetsException>(() =>
            ManifestFile.ReadAsync(path, default)
        );
        Assert.Contains(path, error.Message, StringComparison.Ordinal);
        Assert.Contains("YAML or JSON", error.RecommendedAction, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("apps/v1alpha1", "PetSet", "apiVersion: *version, kind: PetSet, ")]
    [InlineData("apps/v1alpha1", "PetSet", "")]
    [InlineData("extensions/v1beta1", "DaemonSet", "")]
    public async Task List_of_an_old_version_becomes_a_List(string version, string kind, string own)
    {
        const string Spec = "{template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}";
        ConvertedManifest converted = await ConvertAsync(
            $"apiVersion: &version {version}\nkind: {kind}List\nitems:\n- {{{own}metadata: {{name: "
                + $"a}}, spec: {Spec}}}\n"
        );
        Assert.StartsWith("apiVersion: &version v1\nkind: List\n", converted.Text, StringComparison.Ordinal);
        Assert.Equal("apps/v1", Assert.Single(converted.Manifests).ApiVersion);
        Assert.Equal(converted.Text, (await ConvertAsync(converted.Text)).Text);
    }

    [Fact]
    public Task Mutated_manifest_is_converted_or_refused() =>
        CheckAsync(1000, static random =>
            Task.FromResult(
                ManifestConverter.Convert(
                    Mutate(random.Next(2) == 0 ? Examples.PetSet : Examples.DaemonSet, random),
                    null
                )
            )
        );

    private static string Nested(int levels, string value) => $"{Repeat("[", levels)}{value}{Repeat("]", levels)}";

    private static Task<ConvertedManifest> ConvertAsync(string text) =>
        RunWithTimeoutAsync(() => ManifestConverter.Convert(text, null));
}
