using System.Text;

namespace ConsulPets.Sandbox.Api.Wire;

/// <summary>The administrator's kubeconfig file.</summary>
internal static class KubeConfigWriter
{
    private const string Name = "consulpets-sandbox";

    public static void Write(string path, Uri server, SandboxCertificates certificates, string token)
    {
        // A reader never sees half a file, and nobody else can read the token.
        string temporaryPath = $"{path}.{Guid.NewGuid():n}";
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using (var writer = new StreamWriter(temporaryPath, options))
        {
            writer.Write(FormatYaml(server, certificates, token));
        }

        File.Move(temporaryPath, path, overwrite: true);
    }

    private static string FormatYaml(Uri server, SandboxCertificates certificates, string token) =>
        $"""
            apiVersion: v1
            kind: Config
            clusters:
            - name: {Name}
              cluster:
                server: {server.GetLeftPart(UriPartial.Authority)}
                certificate-authority-data: {Convert.ToBase64String(Encoding.UTF8.GetBytes(certificates.CaPem))}
            users:
            - name: {Name}-admin
              user:
                token: {token}
            contexts:
            - name: {Name}
              context:
                cluster: {Name}
                user: {Name}-admin
                namespace: default
            current-context: {Name}
            """.ReplaceLineEndings("\n");
}
