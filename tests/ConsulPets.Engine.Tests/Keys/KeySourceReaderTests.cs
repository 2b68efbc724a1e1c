using System.Diagnostics;
using System.Text;
using ConsulPets.Engine.Keys;
using ConsulPets.Keys;

namespace ConsulPets.Engine.Tests.Keys;

public sealed class KeySourceReaderTests : IDisposable
{
    private const string Export = "[\n{\"key\": \"shop/a\", \"flags\": 7, \"value\": \"w7w=\"}\n]\n";

    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-").FullName;
    private readonly List<string> verbose = [];

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("a.json", """{"a": 1.10, "b": 1E3, "c": true, "d": "\u00fc"}""", "a=1.10 b=1E3 c=true d=ü")]
    [InlineData("a.json", """{"a": {"b": [1, {"c": null}], "d": [], "e": {}}}""", "a/b/0=1 a/b/1/c=")]
    [InlineData("a.json", "// note\n{\"a\": /* note */ 1,}\n// note", "a=1")]
    [InlineData("a.json", """{"key": "a", "value": "b"}""", "key=a value=b")]
    [InlineData("a.yaml", "a: 007\nb: no\nc: 'null'\nd: ~\ne:\n1.10: 0x1F", "1.10=0x1F a=007 b=no c=null d= e=")]
    [InlineData("a.yaml", "a: Hello {{name}}", "a=Hello {{name}}")]
    [InlineData("a.yaml", "a: &a {x: 1, y: 2}\nb: {<<: *a, y: 3}", "a/x=1 a/y=2 b/x=1 b/y=3")]
    [InlineData("a.YML", "---\r\na: |\r\n  x\r\n  y\r\n---\r\n", "a=x\ny\n")]
    public void Each_leaf_is_a_key_with_the_text_of_the_user(string file, string text, string expected) =>
        Assert.Equal(expected, Describe(Read(Write(file, text), prefix: null)));

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void Byte_order_mark_and_line_ends_do_not_change_the_keys(string encoding)
    {
        (string, string)[] files = [("a.json", "{\n\"a\": \"ü\"}"), ("a.yaml", "a: ü\n"), ("a.txt", Export)];
        foreach ((string file, string text) in files)
        {
            string path = Path.Combine(folder, file);
            File.WriteAllText(path, text.ReplaceLineEndings("\r\n"), Encoding.GetEncoding(encoding));
            Assert.Equal("shop/a=ü", Describe(Read(path)));
        }
    }

    [Theory]
    [InlineData(
        "a.json",
        "{\"a/b\": 1,\n\"a\": {\n\"b\": 1}}",
        "line 3: the key 'shop/a/b' is used twice, first in line 1"
    )]
    [InlineData("a.yaml", "a/b: 1\na:\n  b: 2", "line 3: the key 'shop/a/b' is used twice, first in line 1")]
    [InlineData("a.yaml", "a: 1\na: 2", "line 2: the key 'a' is used twice, first in line 1")]
    [InlineData("a.json", "{\n\"a\": thunter2}", "line 2: the text is not valid JSON")]
    [InlineData("a.json", "{\"a\": 1} {\"b\": 2}", "not valid JSON")]
    [InlineData("a.json", "{\"a\": {\"b\": 1}", "is incomplete")]
    [InlineData("a.json", "", "is incomplete")]
    [InlineData("a.json", "\"hunter2\"", "neither an object nor the list")]
    [InlineData("a.json", """{"a": {"": 1}}""", "a name is empty")]
    [InlineData("a.json", """{"a": "\ud800"}""", "half of a character")]
    [InlineData("a.json", """[{"Key": "shop/a", "Flags": 0, "Value": "blue"}]""", "exactly the fields")]
    [InlineData("a.json", """[{"key": "shop/a", "flags": 0, "value": "hunter2"}]""", "not Base64")]
    [InlineData("a.json", """[{"key": "shop/a", "flags": 1.8e19, "value": ""}]""", "not a whole number")]
    [InlineData("a.json", """[{"key": "shopping/a", "flags": 0, "value": ""}]""", "outside the prefix 'shop/'")]
    [InlineData("a.json", """[{"key": "shop/a", "flags": 0, "value": "", "namespace": "b"}]""", "Enterprise")]
    [InlineData("a.json", """{"key": "shop/a", "flags": 0, "value": ""}""", "no list")]
    [InlineData("a.json", """{"Flags": 0, "Bytes": [1], "Value": "hunter2", "Key": "shop/a"}""", "no list")]
    [InlineData("a.json", "{\"a\": [1],\n\"a\": []}", "line 2: the key 'a' is used twice, first in line 1")]
    [InlineData("a.yaml", "a: &hunter2", "starts with '&'")]
    [InlineData("a.yaml", "a: {hunter2}", "or '{'")]
    [InlineData("a.yaml", "# nothing", "does not contain a mapping")]
    [InlineData("a.yaml", "- hunter2", "does not contain a mapping")]
    [InlineData("a.yaml", "a: 1\n---\nb: 2", "line 3: the file has a second YAML document")]
    [InlineData("a.yaml", "a: !hunter2", "this tag")]
    [InlineData("a.yaml", "a: *hunter2", "no anchor")]
    [InlineData("a.yaml", "a: {{ hunter2 }}", "starts with '{{'")]
    [InlineData("a.yaml", "<<: hunter2", "only mappings")]
    public void Unclear_file_is_refused_without_its_values(string file, string text, string problem)
    {
        string message = Refuse(Write(file, text), ErrorId.KeySourceInvalid);

        Assert.Contains(problem, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a.json")]
    [InlineData("a.yaml")]
    public void Deep_nesting_is_refused(string file)
    {
        string text = $"{{\"a\": {new string('[', 200)}{new string(']', 200)}}}";

        Assert.Matches("more than 100 levels", Refuse(Write(file, text), ErrorId.KeySourceInvalid));
    }

    [Fact]
    public void Aliases_that_multiply_are_refused()
    {
        IEnumerable<string> levels = Enumerable
            .Range(1, 40)
            .Select(static level => $"a{level}: &a{level} [*a{level - 1}, *a{level - 1}]\n");
        string path = Write("a.yaml", $"a0: &a0 x\n{string.Concat(levels)}");

        Assert.Matches("aliases expand", Refuse(path, ErrorId.KeySourceInvalid));
    }

    [UnixFact]
    public void Huge_file_is_refused_before_it_is_read()
    {
        using FileStream file = File.Create(Path.Combine(folder, "a.json"));
        file.SetLength(3L << 30);
        file.Close();

        Assert.Matches("MiB of memory", Refuse(file.Name, ErrorId.InvalidArgument));
        Assert.Matches("'a.json' is larger than the limit", Refuse(folder, ErrorId.KeySourceInvalid));
    }

    [Fact]
    public void Each_file_is_a_key_with_its_bytes_unless_a_name_starts_with_a_dot()
    {
        Write("db/host", "\uFEFFa\r\n");
        Write("empty", string.Empty);
        Write(".git/config", "x");
        Write("db/.keep", "x");

        Assert.Equal("shop/db/host=\uFEFFa\r\n shop/empty=", Describe(Read(folder)));
        Assert.Equal([".git", "db/.keep"], verbose.Select(static line => line.Split(' ')[^1]).Order());
    }

    [UnixFact]
    public void Links_within_the_folder_are_followed()
    {
        Write("real/..data/db/host", "a");
        File.CreateSymbolicLink(Path.Combine(folder, "real/db"), "..data/db");
        File.CreateSymbolicLink(Path.Combine(folder, "real/host"), "db/host");
        File.CreateSymbolicLink(Path.Combine(folder, "link"), "real");

        Assert.Equal("shop/db/host=a shop/host=a", Describe(Read(Path.Combine(folder, "link/"))));
    }

    [LinuxTheory]
    [InlineData("../shopping/secret", "leaves the folder")]
    [InlineData(".outside/secret", "leaves the folder")]
    [InlineData(".outside/../shopping/secret", "leaves the folder")]
    [InlineData(".", "contains this link")]
    [InlineData("link", "form a loop")]
    [InlineData("missing", "does not exist")]
    public void Link_without_a_file_in_the_folder_is_refused(string target, string problem)
    {
        Write("shopping/secret", "x");
        string shop = Path.GetDirectoryName(Write("shop/a", "x"))!;
        File.CreateSymbolicLink(Path.Combine(shop, ".outside"), "../shopping");
        File.CreateSymbolicLink(Path.Combine(shop, "link"), target);

        Assert.Matches(problem, Assert.Throws<ConsulPetsException>(() => Read(shop)).Message);
    }

    [UnixFact]
    public void Named_pipe_is_refused_without_waiting_for_a_writer()
    {
        string pipe = Path.Combine(folder, "a.json");
        using var mkfifo = Process.Start("mkfifo", [pipe]);
        mkfifo.WaitForExit();

        Assert.Matches("is a pipe", Refuse(pipe, ErrorId.KeySourceUnreadable));
        Assert.Matches("is a pipe", Refuse(folder, ErrorId.KeySourceUnreadable));
    }

    [Fact]
    public void Missing_path_is_an_error_and_not_an_empty_source() =>
        Assert.Matches("does not exist", Refuse(Path.Combine(folder, "a", "b"), ErrorId.KeySourceUnreadable));

    private static string Describe(KeySource source) =>
        string.Join(
            ' ',
            source.Keys.Values.Select(static key => $"{key.Name}={Encoding.UTF8.GetString(key.Value!)}").Order()
        );

    private KeySource Read(string path, string? prefix = "shop") =>
        KeySourceReader.Read(path, prefix, verbose.Add, CancellationToken.None);

    private string Refuse(string path, ErrorId id)
    {
        ConsulPetsException error = Assert.Throws<ConsulPetsException>(() => Read(path));
        Assert.Equal(id, error.ErrorId);
        return error.Message;
    }

    private string Write(string file, string text)
    {
        string path = Path.Combine(folder, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, Encoding.UTF8.GetBytes(text));
        return path;
    }
}
