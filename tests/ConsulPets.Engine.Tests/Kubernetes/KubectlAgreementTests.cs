using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Tests.Kubernetes;

/// <summary>
/// Compares what a server receives from the module with what kubectl reads from the same random files.
/// </summary>
[Collection(EnvironmentVariables.Collection)]
public sealed class KubectlAgreementTests
{
    private static readonly string[] Names = ["prod", "Prod", "arn:aws:eks:1/prod ü"];

    [KubectlFact]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Module_and_kubectl_choose_the_same_server_user_and_certificates()
    {
        await using FakeApiServer server = await FakeApiServer.StartAsync(
            new FakeApiServerOptions { DemandClientCertificate = true }
        );
        server.On("GET", ".*", static call =>
            call.TextAsync(
                200,
                $"{call.Request.Path} {call.Request.Headers["authorization"]} "
                    + $"{call.Context.Connection.ClientCertificate!.Thumbprint}"
            )
        );
        int connected = 0;
        for (int seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            string[] files = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => WriteFile(server, random))];
            using var variables = new EnvironmentVariables(("KUBECONFIG", string.Join(Path.PathSeparator, files)));
            string? context = random.Next(2) == 0 ? null : Names[random.Next(Names.Length)];
            string expected = await KubectlAsync(context, server.CA.Pem);
            Assert.Equal((seed, expected), (seed, await ModuleAsync(new ClusterChoice(null, context))));
            connected += expected.StartsWith('/') ? 1 : 0;
        }

        Assert.InRange(connected, 15, 39);
    }

    private static async Task<string> ModuleAsync(ClusterChoice choice)
    {
        try
        {
            using var connection = new KubernetesConnection(KubeConfigLoader.Load(choice), choice);
            using var request = new HttpRequestMessage(HttpMethod.Get, connection.Namespace);
            using HttpResponseMessage response = await connection.SendAsync(request, TimeSpan.FromMinutes(1), Token);
            return await response.Content.ReadAsStringAsync();
        }
        catch (ConsulPetsException error)
        {
            return error.ErrorId is ErrorId.KubeConfigInvalid or ErrorId.ContextNotFound
                ? "refused"
                : error.ErrorId.ToString();
        }
    }

    private static async Task<string> KubectlAsync(string? context, string ca)
    {
        string[] arguments =
        [
            "config",
            "view",
            "--minify",
            "--raw",
            "--flatten",
            "--output=json",
            $"--context={context}",
        ];
        using Process kubectl = Process.Start(
            new ProcessStartInfo("kubectl", arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;
        string output = await kubectl.StandardOutput.ReadToEndAsync();
        await kubectl.WaitForExitAsync();
        if (kubectl.ExitCode != 0)
        {
            return "refused";
        }

        using var certificate = X509Certificate2.CreateFromPem(Pem("user", "client-certificate-data"));
        string path = $"{new Uri(Text("cluster", "server")!).AbsolutePath}/{Text("context", "namespace") ?? "default"}";
        return Pem("cluster", "certificate-authority-data") == ca
            ? $"{path} Bearer {Text("user", "token")} {certificate.Thumbprint}"
            : nameof(ErrorId.ClusterCertificateNotTrusted);

        string? Text(string kind, string key) =>
            JsonElement.Parse(output).Items($"{kind}s").Single().TextOrNull(kind, key);
        string Pem(string kind, string key) => Encoding.UTF8.GetString(Convert.FromBase64String(Text(kind, key)!));
    }

    private static string WriteFile(FakeApiServer server, Random random)
    {
        string folder = Directory.CreateDirectory(Path.Combine(server.Folder, $"in {random.Next()}")).FullName;
        using var other = new FakeCA("other");
        string text =
            $"apiVersion: v1\nkind: Config\ncurrent-context: {(Rarely() ? "''" : Name())}\n"
            + List("context", () =>
                [$"cluster: {Name()}", $"user: {Name()}", $"namespace: {(Rarely() ? "null" : $"n{random.Next()}")}"]
            )
            + List("cluster", () =>
                [
                    $"server: '{server.Address}{random.Next()}'",
                    Pem("certificate-authority", Rarely() ? other.Pem : server.CA.Pem),
                ]
            )
            + List("user", User);
        string path = Path.Combine(folder, "config");
        File.WriteAllText(
            path,
            text.ReplaceLineEndings(Rarely() ? "\r\n" : "\n"),
            Rarely() ? Encoding.Unicode : new UTF8Encoding(Rarely())
        );
        return path;

        bool Rarely() => random.Next(6) == 0;
        string Name() => $"'{Names[random.Next(Names.Length)]}'";
        string Map(string[] fields) =>
            Rarely() ? $"{{ <<: {{ {string.Join(", ", fields)} }} }}" : "\n    " + string.Join("\n    ", fields);
        string List(string kind, Func<string[]> fields) =>
            $"{kind}s:\n"
            + string.Concat(
                Names
                    .OrderBy(_ => random.Next())
                    .Where(_ => !Rarely())
                    .Select(name => $"- name: {name}\n  {kind}: {Map(fields())}\n")
            );

        string[] User()
        {
            using X509Certificate2 pair = server.CA.IssueClientCertificate("me", isExpired: false);
            string key = pair.GetECDsaPrivateKey()!.ExportECPrivateKeyPem();
            return
            [
                $"token: t{random.Next()}",
                Pem("client-certificate", pair.ExportCertificatePem()),
                Pem("client-key", key),
            ];
        }

        string Pem(string key, string pem)
        {
            string file = $"{random.Next()}.pem";
            File.WriteAllText(Path.Combine(folder, file), pem);
            return random.Next(3) switch
            {
                0 => $"{key}: ./{file}",
                1 => $"{key}: '{Path.Combine(folder, file)}'",
                _ => $"{key}-data: {Convert.ToBase64String(Encoding.UTF8.GetBytes(pem))}",
            };
        }
    }

    private sealed class KubectlFactAttribute : FactAttribute
    {
        public KubectlFactAttribute() => Skip = CredentialPlugin.Find("kubectl") is null ? "needs kubectl" : null;
    }
}
