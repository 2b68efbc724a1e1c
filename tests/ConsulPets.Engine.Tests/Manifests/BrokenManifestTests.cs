using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

/// <summary>An invalid manifest causes one error with the problem and its position.</summary>
public partial class BrokenManifestTests
{
    private static readonly ErrorId[] Ids =
    [
        ErrorId.ManifestInvalid,
        ErrorId.ManifestNotRendered,
        ErrorId.ManifestNotConvertible,
    ];

    // Manifest, position, and part of the message.
    public static TheoryData<string, string, string> HandMade =>
        new()
        {
            { "", "1:1", "no object" },
            { "\n# only a comment\n", "1:1", "no object" },
            { "---\n---\n", "1:1", "no object" },
            { "\uFEFFa: b\n", "1:1", "byte order mark" },
            { "a: b\n---\n\uFEFFa: b\n", "3:1", "byte order mark" },
            { "hello", "1:1", "a mapping" },
            { "- a\n- b\n", "1:1", "a mapping" },
            { "a: b\n", "1:1", "no apiVersion" },
            { "apiVersion: v1\n", "1:1", "no kind" },
            { "apiVersion: v1\nkind:\n", "1:1", "no kind" },
            { "apiVersion: [v1]\nkind: Service\n", "1:13", "a string" },
            { "apiVersion: v1\nkind: Service\n", "1:1", "no metadata" },
            { "apiVersion: v1\nkind: Service\nmetadata: x\n", "3:11", "a mapping" },
            { "apiVersion: v1\nkind: Service\nmetadata:\n  labels: {}\n", "4:3", "no name" },
            { "apiVersion: v1\nkind: Service\nmetadata: { name: [x] }\n", "3:19", "a string" },
            { "apiVersion: v1\nkind: Service\nmetadata: { name: 123 }\n", "3:19", "must be a string" },
            { "apiVersion: v1\nkind: Service\nmetadata: { name: x, namespace: yes }\n", "3:33", "must be a string" },
            { "apiVersion: v1\nkind: List\n", "1:1", "no items" },
            { "apiVersion: v1\nkind: List\nitems: [x]\n", "3:9", "a mapping" },
            { "a: b\n\tc: d\n", "1:4", "tab" },
            { "a:\n\tb: c\n", "1:1", "tab" },
            { "a: b\nc: d\ne:\n\tf: g\n", "3:1", "tab" },
            { "a:\n  - b\n \t- c\n", "2:5", "tab" },
            { "a: \"x\n", "1:4", "quoted scalar" },
            { "a: 'x\nb: c\n", "1:4", "quoted scalar" },
            { "a: \"\\q\"\n", "1:4", "unknown escape character" },
            { "a: \"\\xZZ\"\n", "1:4", "hexadecimal" },
            { "a: b: c\n", "1:5", "invalid mapping" },
            { "a: b\n c: d\n", "2:3", "invalid mapping" },
            { "a: @x\n", "1:4", "cannot start any token" },
            { "a: `x`\n", "1:4", "cannot start any token" },
            { "a: %x\n", "1:4", "cannot start any token" },
            { "a: [b, c\nd: e\n", "1:5", "not valid YAML" },
            { "a: {b: c\nd: e\n", "1:5", "not valid YAML" },
            { "a: ]\n", "1:4", "node content" },
            { "a: [}\n", "1:5", "" },
            { "- a\nb: c\n", "2:1", "'-' indicator" },
            { "a: b\n- c\n", "2:1", "" },
            { "a: |\n b\nf\n", "3:1", "expected" },
            { "a: *x\n", "1:4", "no anchor" },
            { "a: &x b\n---\na: *x\n", "3:4", "no anchor" },
            { "a: &x [*x]\n", "1:8", "endless" },
            { "a: &x { b: { c: *x } }\n", "1:17", "endless" },
            { "a: b\na: c\n", "2:1", "twice" },
            { "a: { b: c, b: d }\n", "1:12", "twice" },
            { "? [a]\n: b\n", "1:3", "a key" },
            { "{ { a: b }: c }\n", "1:3", "a key" },
            { "a: !secret b\n", "1:4", "tag" },
            { "a: !<> b\n", "1:1", "not valid YAML" },
            { "a: \"\\UFFFFFFFF\"\n", "1:1", "not valid YAML" },
            { "a: !!binary aGk=\n", "1:4", "tag" },
            { "apiVersion: v1\nkind: X\nmetadata: { name: x }\na: !!int b\n", "4:4", "tag" },
            { "apiVersion: v1\nkind: X\nmetadata: { name: x }\na: .nan\n", "4:4", "number" },
            { "apiVersion: v1\nkind: X\nmetadata: { name: x }\na: { <<: b }\n", "4:10", "merge" },
            { "a: \u0000\n", "1:4", "U+0000" },
            { "a: b\nc: \u001b[0m\n", "2:4", "U+001B" },
            { "{{- if .Values.x }}\na: b\n{{- end }}\n", "1:1", "template" },
            { "a: {{ .Values.x }}\n", "1:4", "template" },
            { "a: x-{{ .Release.Name }}\n", "1:4", "template" },
            { "a:\n{{ toYaml .Values.x | indent 2 }}\n", "2:1", "template" },
            { "a:\n  {{- range .Values.x }}\n  - b\n  {{- end }}\n", "2:3", "template" },
            { "apiVersion: v1\nkind: X\nmetadata: { name: \"{{ .Release.Name }}-x\" }\n", "1:1", "template" },
            { "%YAML 9\n---\na: b\n", "1:1", "" },
            { "a: b\n...\nc\n... d\n", "", "" },
            { "{\"a\": 1,, \"b\": 2}\n", "", "" },
            { "{\"a\" 1}\n", "", "" },
            { "{\"apiVersion\": \"v1\"", "", "" },
            { "[", "", "" },
            { "&a &b c", "", "" },
            { "a: >5x\n b\n", "", "" },
        };

    [Theory]
    [MemberData(nameof(HandMade))]
    public void An_invalid_manifest_causes_one_clear_error(string text, string position, string problem)
    {
        ConsulPetsException exception = Broken(text);
        Assert.Contains(problem, exception.Message, StringComparison.Ordinal);
        if (position.Length > 0)
        {
            string[] parts = position.Split(':');
            Assert.Contains($"line {parts[0]}, column {parts[1]}: ", exception.Message, StringComparison.Ordinal);
        }
    }

    // Each function gets the indentation, key, and value of a line, and returns an invalid line.
    private static readonly (string Name, Func<string, string, string, string?> Break)[] Defects =
    [
        ("indented by a tab", static (indentation, key, value) => indentation.Length == 0 ? null : $"\t{key}: {value}"),
        ("there twice", static (indentation, key, value) =>
            $"{indentation}{key}: {value}\n{indentation}{key}: {value}"
        ),
        ("never closed by a double quotation mark", static (indentation, key, _) => $"{indentation}{key}: \"open"),
        ("never closed by a bracket", static (indentation, key, _) => $"{indentation}{key}: [a, b"),
        ("a template", static (indentation, key, _) => $"{indentation}{key}: {{{{ .Values.{key} }}}}"),
        ("a template's part", static (indentation, key, _) => $"{indentation}{key}: a-{{{{ .Values.{key} }}}}"),
        ("an alias of nothing", static (indentation, key, _) => $"{indentation}{key}: *missing"),
        ("of an unknown tag", static (indentation, key, _) => $"{indentation}{key}: !vault x"),
        ("begun by a reserved character", static (indentation, key, _) => $"{indentation}{key}: @x"),
        ("two keys", static (indentation, key, _) => $"{indentation}{key}: a: b"),
        ("of a control character", static (indentation, key, _) => $"{indentation}{key}: a\u0007b"),
        ("of bad escape", static (indentation, key, _) => $"{indentation}{key}: \"\\z\""),
    ];

    [Fact]
    public void Any_invalid_line_causes_one_clear_error()
    {
        int cases = 0;
        foreach (string manifest in (string[])[Examples.PetSet, Examples.DaemonSet])
        {
            string[] lines = manifest.Split('\n');
            for (int index = 0; index < lines.Length; index++)
            {
                if (Line().Match(lines[index]) is not { Success: true } line)
                {
                    continue;
                }

                foreach ((string name, Func<string, string, string, string?> create) in Defects)
                {
                    if (
                        create(line.Groups["indentation"].Value, line.Groups["key"].Value, line.Groups["value"].Value)
                        is not { } broken
                    )
                    {
                        continue;
                    }

                    string text = string.Join('\n', [.. lines[..index], broken, .. lines[(index + 1)..]]);
                    try
                    {
                        ConsulPetsException exception = Broken(text);
                        int told = int.Parse(
                            Place().Match(exception.Message).Groups["line"].Value,
                            CultureInfo.InvariantCulture
                        );
                        (int first, int last) = GetExpectedLines(broken, index + 1, lines.Length);
                        Assert.InRange(told, first, last);
                    }
                    catch (Xunit.Sdk.XunitException failure)
                    {
                        Assert.Fail($"line {index + 1}, {name}: {failure.Message}");
                    }

                    cases++;
                }
            }
        }

        Assert.True(cases > 500, $"{cases} cases");
    }

    [Fact]
    public void A_truncated_manifest_is_converted_or_causes_one_clear_error()
    {
        foreach (
            int length in Enumerable
                .Range(0, Examples.PetSet.Length)
                .OrderBy(static length => length % 10)
                .Take(Tier.Cases(Examples.PetSet.Length))
        )
        {
            try
            {
                ManifestConverter.Convert(Examples.PetSet[..length], null);
            }
            catch (ConsulPetsException exception)
            {
                Clear(exception);
            }
        }
    }

    [Fact]
    public void Random_characters_are_read_or_cause_one_clear_error()
    {
        var random = new Random(7);
        const string Nasty = "{}[]:,-&*!|>'\"%@`#? \t\n\r\\~<=\u0085\uFEFF\u2028é𝒳";
        for (int round = 0; round < Tier.Cases(3000); round++)
        {
            var text = new StringBuilder(round % 2 == 0 ? Examples.PetSet : Examples.DaemonSet);
            for (int change = random.Next(1, 4); change > 0; change--)
            {
                text.Insert(random.Next(text.Length), Nasty[random.Next(Nasty.Length)]);
            }

            try
            {
                ManifestConverter.Convert(text.ToString(), null);
            }
            catch (ConsulPetsException exception)
            {
                Clear(exception);
            }
            catch (Exception exception)
            {
                Assert.Fail($"round {round}: {exception.GetType().Name}: {exception.Message}\n{text}");
            }
        }
    }

    [Fact]
    public void Deep_nesting_is_rejected_early()
    {
        Assert.Contains("nested", Broken(new string('[', 5_000_000)).Message, StringComparison.Ordinal);
        Assert.Contains(
            "nested",
            Broken(
                string.Concat(Enumerable.Range(0, 200).Select(static depth => new string(' ', depth) + "a:\n"))
            ).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Exponential_aliases_are_rejected()
    {
        var text = new StringBuilder(
            "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: bomb }\na0: &a0 [x, x, x, x, x, x, x, x, x, x]\n"
        );
        for (int level = 1; level < 12; level++)
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $"a{level}: &a{level} [{string.Join(", ", Enumerable.Repeat($"*a{level - 1}", 10))}]\n"
            );
        }

        long before = GC.GetTotalAllocatedBytes();
        Assert.Contains("aliases expand to more", Broken(text.ToString()).Message, StringComparison.Ordinal);
        Assert.InRange(GC.GetTotalAllocatedBytes() - before, 0, 200_000_000);
        string merged =
            "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: bomb }\na0: &a0 { x: y }\n"
            + string.Concat(
                Enumerable
                    .Range(1, 25)
                    .Select(static level =>
                        $"a{level}: &a{level} {{ <<: [*a{level - 1}, *a{level - 1}], k{level}: v }}\n"
                    )
            );
        Assert.Contains("aliases expand to more", Broken(merged).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_oversized_manifest_is_rejected() =>
        Assert.Equal(
            ErrorId.ManifestTooLarge,
            Assert
                .Throws<ConsulPetsException>(static () =>
                    ManifestConverter.Convert(new string(' ', 17 * 1024 * 1024), null)
                )
                .ErrorId
        );

    // Allocated memory does not depend on the speed of the machine.
    [Fact]
    public void Memory_grows_linearly_with_the_size()
    {
        string unit =
            $"---\n{Examples.PetSet}\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {{ name: x }}\ndata:\n  text: "
            + $"|\n{string.Concat(Enumerable.Repeat("    a line of text\n", 500))}";
        string Text(int length) => string.Concat(Enumerable.Repeat(unit, (length / unit.Length) + 1));
        ManifestConverter.Convert(unit, null);
        (long baseCost, _) = Cost(Text(Tier.Cases(1_000_000)));
        (long ten, ConvertedManifest converted) = Cost(Text(Tier.Cases(10_000_000)));
        Assert.All(converted.Manifests, static manifest => Assert.NotEqual("PetSet", manifest.Kind));
        Assert.InRange(ten, 0, 20 * baseCost);
    }

    private static (int First, int Last) GetExpectedLines(string brokenLine, int number, int lineCount)
    {
        // YamlDotNet reports a tab at the value before it.
        if (brokenLine.StartsWith('\t'))
        {
            return (number - 1, number);
        }

        // A later quotation mark closes the open one, so the text can stay valid up to its end.
        if (brokenLine.EndsWith("\"open", StringComparison.Ordinal))
        {
            return (number, lineCount);
        }

        return (number, number + 2);
    }

    private static (long Allocated, ConvertedManifest Converted) Cost(string text)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        ConvertedManifest converted = ManifestConverter.Convert(text, null);
        return (GC.GetAllocatedBytesForCurrentThread() - before, converted);
    }

    private static ConsulPetsException Broken(string text)
    {
        ConsulPetsException exception = Assert.Throws<ConsulPetsException>(() => ManifestConverter.Convert(text, null));
        Clear(exception);
        return exception;
    }

    private static void Clear(ConsulPetsException exception)
    {
        Assert.Contains(exception.ErrorId, Ids);
        Assert.Matches(Place(), exception.Message);
        Assert.DoesNotMatch("Exception|object reference|\n", exception.Message);
        Assert.NotEmpty(exception.RecommendedAction);
    }

    [GeneratedRegex(@"^(?<indentation> *)(- )?(?<key>[A-Za-z.]+): (?<value>.+)$", RegexOptions.CultureInvariant)]
    private static partial Regex Line();

    [GeneratedRegex(@"^the input, line (?<line>[1-9][0-9]*), column [1-9][0-9]*: .+\.$", RegexOptions.CultureInvariant)]
    private static partial Regex Place();
}
