using System.Text.RegularExpressions;

namespace ConsulPets.Engine;

/// <summary>
/// A kind of file that users confuse with others. It only explains why a file could not be read, and never decides
/// that.
/// </summary>
internal sealed record FileKind(string Name, string Action, string Pattern)
{
    public static readonly FileKind Gzip = new(
        "compressed with gzip, as snapshots and Helm charts are",
        "Specify a text file.",
        @"\A\x1F\x8B"
    );
    public static readonly FileKind Tar = new(
        "a snapshot that was unpacked with gunzip",
        "Compress it again with gzip.",
        @"\Ameta\.json\x00"
    );
    public static readonly FileKind Archive = new(
        "an archive",
        "Unpack it, and specify the file in it.",
        @"\A(PK\x03|BZh\d|.7zXZ|7z\xBC|\(\xB5/|.{257}ustar)"
    );
    public static readonly FileKind Manifest = new(
        "a Kubernetes manifest",
        "Specify it with -Manifest.",
        """^kind:|"apiVersion" *:"""
    );
    public static readonly FileKind Settings = new(
        "a configuration of Consul",
        "Specify it with -ServerConfig.",
        """\A\s*\{\s*"(datacenter|data_dir)" *:"""
    );
    private const string RenderChartAdvice =
        "Render the chart with 'helm template', and specify the output with -Manifest.";

    // The first match decides.
    private static readonly FileKind[] All =
    [
        Gzip,
        Tar,
        Archive,
        new(
            "one file of an unpacked snapshot",
            "Specify the snapshot as Consul saved it.",
            """\A(..LastIndex|\{"Version":1,"ID":)"""
        ),
        new("the output of 'consul kv export'", "Load it with 'consul kv import'.", """\A\s*\[\s*\{\s*"key" *:"""),
        new("a kubeconfig", "Specify it with -KubeConfig.", @"\A(?!.*^metadata:).*^(clusters|contexts):"),
        Manifest,
        Settings,
        new("the description of a Helm chart", RenderChartAdvice, @"\A(?=.*^apiVersion: v[12]\b).*^version:"),
        new(
            "a file with Helm values",
            RenderChartAdvice,
            """(^|\A\s*\{\s*")((global|server|client|connectInject|ui)"?: *[{#\r\n]|replicaCount|fullnameOverride)"""
        ),
    ];

    /// <summary>
    /// Returns the kind of a file by its start; null if it is unknown. Binary content must be decoded as Latin-1.
    /// </summary>
    public static FileKind? Detect(string text)
    {
        string start = text[..Math.Min(text.Length, 65536)].TrimStart('\uFEFF');
        return Array.Find(All, kind => Regex.IsMatch(start, $"(?ms){kind.Pattern}"));
    }
}
