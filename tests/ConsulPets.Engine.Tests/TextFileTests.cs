using System.Text;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests;

/// <summary>The encodings of the text files that users specify. These tests send no request.</summary>
public sealed class TextFileTests : IDisposable
{
    // Valid as JSON and as YAML.
    private const string Text = """{"current-context": "é𝒳"}""";

    private static readonly Dictionary<string, byte[]> InvalidFiles = new()
    {
        ["Latin-1"] = Encoding.Latin1.GetBytes("""{"a": "é"}"""),
        ["Latin-1 after a UTF-8 mark"] = [.. Encoding.UTF8.Preamble, .. Encoding.Latin1.GetBytes("""{"a": "é"}""")],
        ["truncated UTF-8"] = [.. "a: b"u8, 0xC3],
        ["half of a surrogate pair"] = [.. Encoding.Unicode.GetBytes("\uFEFFa: b"), 0x00, 0xD8, (byte)'c', 0],
        ["truncated UTF-16"] = [.. Encoding.Unicode.GetBytes("\uFEFFa: b"), (byte)'c'],
        ["truncated UTF-16, big-endian"] = [.. Encoding.BigEndianUnicode.GetBytes("\uFEFFa: b"), 0],
        ["UTF-16 without a mark"] = Encoding.Unicode.GetBytes("a: b"),
        ["UTF-16 appended to UTF-8"] = [.. "a: b\n"u8, .. Encoding.Unicode.GetBytes("c: d\n")],
    };

    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-text-").FullName;

    public static TheoryData<string> InvalidKinds => [.. InvalidFiles.Keys];

    private string FilePath => Path.Combine(folder, "file");

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public async Task File_with_a_byte_order_mark_is_read_without_it(string encoding)
    {
        await File.WriteAllTextAsync(FilePath, Text, Encoding.GetEncoding(encoding));

        Assert.Equal(Text, await ManifestFile.ReadAsync(FilePath, default));
        Assert.Equal(Text, await new TokenFile(FilePath).ReadAsync(default));
        Assert.Equal(Text, PemText.Read(FilePath));
        Assert.Equal("é𝒳", KubeConfigSection.Read(FilePath).Text("current-context"));
        Assert.Equal("é𝒳", $"{(await ServerConfigText.ReadAsync(FilePath, default))["current-context"]}");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Replacement_character_is_valid_in_UTF8(bool hasMark)
    {
        File.WriteAllText(FilePath, "a\uFFFD", new UTF8Encoding(hasMark));
        Assert.Equal("a\uFFFD", UserFile.ReadText(FilePath));
    }

    [Theory]
    [MemberData(nameof(InvalidKinds))]
    public async Task Invalid_text_is_refused_with_the_name_of_the_file(string kind)
    {
        await File.WriteAllBytesAsync(FilePath, InvalidFiles[kind]);
        string emptyFile = Path.Combine(folder, "empty");
        await File.WriteAllTextAsync(emptyFile, string.Empty);
        ConsulTls clientKey = new() { CertificateFile = emptyFile, KeyFile = FilePath };

        AssertRefused(
            ErrorId.ManifestInvalid,
            await Record.ExceptionAsync(() => ManifestFile.ReadAsync(FilePath, default))
        );
        AssertRefused(
            ErrorId.ServerConfigInvalid,
            await Record.ExceptionAsync(() => ServerConfigText.ReadAsync(FilePath, default))
        );
        AssertRefused(ErrorId.KubeConfigInvalid, Record.Exception(() => KubeConfigSection.Read(FilePath)));
        AssertRefused(ErrorId.TlsFileUnreadable, Record.Exception(new ConsulTls { CAFile = FilePath }.CreateOptions));
        AssertRefused(ErrorId.TlsFileUnreadable, Record.Exception(clientKey.CreateOptions));
        AssertNamesFile(await Assert.ThrowsAsync<IOException>(() => new TokenFile(FilePath).ReadAsync(default)));
    }

    [Fact]
    public void Binary_file_in_a_folder_of_CAs_is_skipped()
    {
        File.WriteAllText(Path.Combine(folder, "ca.pem"), new FakeCA().Pem);
        File.WriteAllBytes(Path.Combine(folder, "cacerts"), [0xFE, 0xED, 0xFE, 0xED]);

        Assert.Null(Record.Exception(new ConsulTls { CAFolder = folder }.CreateOptions));
    }

    [Fact]
    public void Invalid_text_that_a_kubeconfig_embeds_is_refused_without_its_value()
    {
        string data = Convert.ToBase64String([.. "private"u8, 0xFF]);
        File.WriteAllText(FilePath, $"client-key-data: {data}");

        Exception error = Record.Exception(() => KubeConfigSection.Read(FilePath).ReadPem("client-key"));

        Assert.Equal(ErrorId.KubeConfigInvalid, Assert.IsType<ConsulPetsException>(error).ErrorId);
        Assert.Contains("client-key-data is neither PEM nor DER", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(data, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("*hunter2")]
    [InlineData("&hunter2 [*hunter2]")]
    [InlineData("&hunter2[")]
    [InlineData("!hunter2")]
    [InlineData("!hunter2!x y")]
    [InlineData("!<hunter2")]
    [InlineData("!<> hunter2")]
    [InlineData("@hunter2")]
    [InlineData("%hunter2")]
    [InlineData("|hunter2")]
    [InlineData("[hunter2")]
    [InlineData("{hunter2")]
    [InlineData("'hunter2")]
    [InlineData("hunter2: x")]
    [InlineData("\"hunter2\\q\"")]
    [InlineData("\"hunter2\\UFFFFFFFF\"")]
    public void Syntax_error_does_not_show_the_value(string value)
    {
        string secret =
            $"apiVersion: v1\nkind: Secret\nmetadata: {{name: a}}\nstringData:\n  password: {value}\nb: c\n";
        File.WriteAllText(FilePath, $"users:\n- name: a\n  user:\n    token: {value}\nb: c\n");

        Exception manifestError = Assert.Throws<ConsulPetsException>(() => ManifestConverter.Convert(secret, null));
        Exception? kubeConfigError = Record.Exception(() => KubeConfigSection.Read(FilePath));

        Assert.DoesNotContain("hunter2", $"{manifestError} {kubeConfigError}", StringComparison.Ordinal);
    }

    private void AssertRefused(ErrorId id, Exception? error)
    {
        Assert.Equal(id, Assert.IsType<ConsulPetsException>(error).ErrorId);
        AssertNamesFile(error);
    }

    private void AssertNamesFile(Exception error)
    {
        Assert.Contains($"'{FilePath}'", error.Message, StringComparison.Ordinal);
        Assert.Contains("not valid UTF-8", error.Message, StringComparison.Ordinal);
    }
}
