using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Engine.Tests.Kubernetes;

/// <summary>What the module does on Windows, as far as every system can run it.</summary>
[Collection(EnvironmentVariables.Collection)]
public sealed class WindowsRulesTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("\"a b\"", "a b")]
    [InlineData("a;;\"b;c\";d", "a|b;c|d")]
    [InlineData("\"open", "open")]
    public void Quotation_marks_in_KUBECONFIG_are_removed(string list, string expected) =>
        Assert.Equal(
            expected.Split('|').Select(static file => Path.GetFullPath(file)),
            KubeConfigFiles.ParseList(list, isWindows: true)
        );

    [Theory]
    [InlineData("home", "drive", "profile")]
    [InlineData("drive", "profile")]
    [InlineData("profile")]
    public void First_home_folder_with_a_kubeconfig_is_used(params string[] homes)
    {
        string[] files =
        [
            .. homes.Select(home =>
                Path.Combine(Directory.CreateDirectory(Path.Combine(folder, home, ".kube")).FullName, "config")
            ),
        ];
        Array.ForEach(files, static file => File.WriteAllText(file, string.Empty));
        using var variables = new EnvironmentVariables(
            ("HOME", Path.Combine(folder, "home")),
            ("HOMEDRIVE", folder),
            ("HOMEPATH", $"{Path.DirectorySeparatorChar}drive"),
            ("USERPROFILE", Path.Combine(folder, "profile"))
        );
        Assert.Equal([files[0]], KubeConfigFiles.FindInHome(isWindows: true));
    }

    [Fact]
    public void Stored_key_is_removed()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=user", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        X509Certificate2 copy = StoredKeys.Store(
            request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1))
        );
        Assert.True(copy.HasPrivateKey);
        StoredKeys.RemoveAll();
        Assert.Equal(IntPtr.Zero, copy.Handle);
    }
}
