using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Engine.Security;

/// <summary>
/// Reads the certificates that servers present, over port-forwards. It sends no data and accepts any certificate, so
/// that users can see expired ones too.
/// </summary>
internal sealed class CertificateReader(KubernetesApi api, ObservedWorkload workload)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <exception cref="ConsulPetsException">TlsNotEnabled, PodUnreachable, KubernetesForbidden.</exception>
    public async Task<X509Certificate2> ReadAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        if (pod.TlsPort is not { } port)
        {
            throw new ConsulPetsException(
                ErrorId.TlsNotEnabled,
                $"The server '{pod.Name}' does not use TLS.",
                "To turn on TLS, use Protect-ConsulPetSet with -Tls.",
                pod.Name
            );
        }

        return (await HandshakeAsync(pod, port, cancellationToken)).Certificate;
    }

    /// <summary>
    /// Returns when the certificates of the servers that respond expire. If one does so soon, they are compared with
    /// their Secret.
    /// </summary>
    public static async Task<IReadOnlyList<ObservedCertificate>> ReadServedCertificatesAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        var reader = new CertificateReader(cluster.Api, set.Workload);
        IEnumerable<ObservedPod> tlsPods = set.Pods.Where(static pod =>
            pod is { Running: true, Deleting: false, TlsPort: not null }
        );
        ObservedCertificate?[] responses = await Task.WhenAll(tlsPods.Select(ReadAsync));
        ObservedCertificate[] certificates = [.. responses.OfType<ObservedCertificate>()];
        bool expiresSoon = certificates.Any(certificate =>
            certificate.NotAfter < set.ObservedAt + ObservedCertificate.ExpiryWarningPeriod
        );
        if (!expiresSoon)
        {
            return certificates;
        }

        StoredCertificate? storedCertificate = await cluster.TryAsync(set.Workload.FullName, () =>
            new CertificateSecret(cluster.Api, set.Workload).ReadAsync(cancellationToken)
        );
        if (storedCertificate is null)
        {
            return certificates;
        }

        DateTimeOffset? endOfCA = await FindEndOfCAAsync(cluster, set.Workload, cancellationToken);
        return
        [
            .. certificates.Select(certificate =>
                certificate with
                {
                    EndsWithCA = endOfCA is { } end && end <= certificate.NotAfter,
                    IsRenewed =
                        storedCertificate.NotAfter > certificate.NotAfter
                        && storedCertificate.NotAfter > set.ObservedAt,
                    Manager = storedCertificate.Manager,
                }
            ),
        ];

        async Task<ObservedCertificate?> ReadAsync(ObservedPod pod)
        {
            try
            {
                Handshake handshake = await reader.HandshakeAsync(pod, pod.TlsPort!.Value, cancellationToken);
                using X509Certificate2 certificate = handshake.Certificate;
                return new ObservedCertificate(pod.Name, certificate.NotAfter)
                {
                    NotBefore = certificate.NotBefore,
                    Issuer = certificate.Issuer,
                    AsksForClient = handshake.AsksForClient,
                    Chain = handshake.Chain,
                    Names = [.. GetAlternativeNames(certificate)],
                };
            }
            catch (ConsulPetsException exception) when (exception.Kind == ErrorKind.ConnectionError)
            {
                return null;
            }
        }
    }

    // During a rotation, the servers trust two CAs.
    private static async Task<DateTimeOffset?> FindEndOfCAAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        string? pem = await cluster.TryAsync("cannot read the CA", () =>
            new PetSetCredentials(cluster.Api, workload).GetCACertificateAsync(cancellationToken)
        );
        var caCertificates = new X509Certificate2Collection();
        caCertificates.ImportFromPem(pem);
        return caCertificates.Max(static certificate => (DateTimeOffset?)certificate.NotAfter);
    }

    /// <summary>Returns the certificates of all running servers.</summary>
    public async Task<IReadOnlyList<ConsulServerCertificate>> ReadAllAsync(
        ClusterConnection cluster,
        Func<ConsulPetsException, Task> onFailure,
        CancellationToken cancellationToken
    )
    {
        string? storedSerialNumber = await FindStoredSerialNumberAsync(cluster, cancellationToken);
        var certificates = new List<ConsulServerCertificate>();
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        foreach (ObservedPod pod in pods.Where(static pod => pod.Running))
        {
            try
            {
                using X509Certificate2 certificate = await ReadAsync(pod, cancellationToken);
                certificates.Add(ToObject(certificate, pod, storedSerialNumber, TimeProvider.System.GetUtcNow()));
            }
            catch (ConsulPetsException exception) when (!exception.EndsCommand)
            {
                await onFailure(exception);
            }
        }

        return certificates;
    }

    // Without permission to read the Secret, users still see the certificates.
    private async Task<string?> FindStoredSerialNumberAsync(
        ClusterConnection cluster,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return (await new CertificateSecret(api, workload).ReadAsync(cancellationToken)).SerialNumber;
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.KubernetesForbidden or ErrorId.CertificateNotManaged)
        {
            cluster.OnVerbose?.Invoke(exception.Message);
            return null;
        }
    }

    private async Task<Handshake> HandshakeAsync(ObservedPod pod, int port, CancellationToken cancellationToken)
    {
        string[] sentChain = [];
        bool asksForClient = false;
        using var timeoutSource = new Deadline(Timeout, cancellationToken);
        try
        {
            Stream stream = await new PodPort(
                _ => Task.FromResult(api.Connection),
                workload.Namespace,
                pod.Name,
                port
            ).ConnectAsync(timeoutSource.Token);
#pragma warning disable CA5359 // See the class.
            await using var tlsStream = new SslStream(stream, leaveInnerStreamOpen: false, AcceptAnyChain);
#pragma warning restore CA5359

            // A resumed session has the certificate of the first connection, even if the server has another one now.
            var options = new SslClientAuthenticationOptions { TargetHost = "localhost", AllowTlsResume = false };
            options.LocalCertificateSelectionCallback = (_, _, _, serverCertificate, issuers) =>
            {
                // .NET also calls this before the server has sent anything.
                asksForClient |= serverCertificate is not null || issuers.Length > 0;
                return null!;
            };
            await tlsStream.AuthenticateAsClientAsync(options, timeoutSource.Token);
            string pem = ((X509Certificate2)tlsStream.RemoteCertificate!).ExportCertificatePem();
            return new Handshake(X509Certificate2.CreateFromPem(pem), sentChain, asksForClient);
        }
        catch (OperationCanceledException exception) when (!cancellationToken.IsCancellationRequested)
        {
            throw PodPortStream.CreateUnreachableError(
                pod.Name,
                FormattableString.Invariant($"no response within {Timeout.TotalSeconds:0} s"),
                exception
            );
        }
        catch (Exception exception) when (exception is IOException or AuthenticationException)
        {
            throw exception.InnerException as ConsulPetsException
                ?? PodPortStream.CreateUnreachableError(pod.Name, exception.Message, exception);
        }

        // The extra store has what the server has sent. The chain itself can have certificates of this machine.
        bool AcceptAnyChain(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
        {
            IEnumerable<X509Certificate2> sent = chain!.ChainPolicy.ExtraStore.Prepend((X509Certificate2)certificate!);
            sentChain = [.. sent.Distinct().Select(DescribeLink)];
            return true;
        }
    }

    private static string DescribeLink(X509Certificate2 certificate) =>
        $"'{certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false)}' "
        + $"from '{certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: true)}'";

    /// <param name="storedSerialNumber">The serial number of the certificate in the Secret; null if unknown.</param>
    public ConsulServerCertificate ToObject(
        X509Certificate2 certificate,
        ObservedPod pod,
        string? storedSerialNumber,
        DateTimeOffset now
    )
    {
        return new ConsulServerCertificate
        {
            PetSet = workload.Name,
            Namespace = workload.Namespace,
            Context = api.Connection.Context,
            KubeConfig = api.Connection.Choice.KubeConfig,
            Pet = pod.Name,
            Subject = certificate.Subject,
            Issuer = certificate.Issuer,
            Names = [.. GetAlternativeNames(certificate)],
            SerialNumber = certificate.SerialNumber,
            NotBefore = certificate.NotBefore,
            NotAfter = certificate.NotAfter,
            DaysLeft = (int)Math.Floor((certificate.NotAfter.ToUniversalTime() - now.UtcDateTime).TotalDays),
            IsCurrent = storedSerialNumber is null ? null : storedSerialNumber == certificate.SerialNumber,
        };
    }

    private static IEnumerable<string> GetAlternativeNames(X509Certificate2 certificate)
    {
        foreach (var extension in certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>())
        {
            foreach (string name in extension.EnumerateDnsNames())
            {
                yield return name;
            }

            foreach (var address in extension.EnumerateIPAddresses())
            {
                yield return address.ToString();
            }
        }
    }

    private sealed record Handshake(X509Certificate2 Certificate, string[] Chain, bool AsksForClient);
}
