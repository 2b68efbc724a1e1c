using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ConsulPets.Cluster.Tests;

/// <summary>An operation of a JSON patch (RFC 6902).</summary>
internal sealed record PatchOperation(string Op, string Path, JsonNode Value);

/// <summary>A mutating webhook for one namespace. The API server must run on this machine.</summary>
internal sealed class AdmissionWebhook : IDisposable
{
    private readonly X509Certificate2 certificate = Background.NewCertificate();
    private readonly TestNamespace ns;
    private readonly string name;
    private readonly Func<JsonNode, IEnumerable<PatchOperation>> mutate;
    private readonly WebApplication application;
    private volatile bool isCalled;

    /// <param name="resources">For example <c>pods, statefulsets</c>.</param>
    /// <param name="operations">For example <c>CREATE, UPDATE</c>.</param>
    /// <param name="mutate">Returns the changes for the request of an AdmissionReview.</param>
    public AdmissionWebhook(
        TestNamespace ns,
        string resources,
        string operations,
        Func<JsonNode, IEnumerable<PatchOperation>> mutate
    )
    {
        this.ns = ns;
        this.mutate = mutate;
        name = $"{ns.Name}-{Guid.NewGuid():n}";
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listener => listener.UseHttps(certificate))
        );
        builder.Logging.ClearProviders();
        application = builder.Build();
        application.Run(ReviewAsync);
        application.StartAsync().GetAwaiter().GetResult();

        // If this process is killed, the webhook is deleted with the namespace.
        JsonElement namespaceUid = ns.Api.Get("namespaces", ns.Name).At("metadata.uid");
        ns.Api.Create(
            $$"""
            apiVersion: admissionregistration.k8s.io/v1
            kind: MutatingWebhookConfiguration
            metadata:
              name: {{name}}
              ownerReferences: [{ apiVersion: v1, kind: Namespace, name: {{ns.Name}}, uid: "{{namespaceUid}}" }]
            webhooks:
            - name: webhook.tests.consulpets.io
              admissionReviewVersions: [v1]
              sideEffects: None
              timeoutSeconds: 30
              namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ns.Name}} } }
              rules:
              - { apiGroups: ["", apps], apiVersions: [v1], operations: [{{operations}}], resources: [{{resources}}] }
              - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [podtemplates] }
              clientConfig:
                url: {{application.Urls.Single()}}
                caBundle: {{Convert.ToBase64String(Encoding.UTF8.GetBytes(certificate.ExportCertificatePem()))}}
            """
        );
        Wait.Until(IsActive, "the API server does not call the webhook");
    }

    /// <summary>Imitates <c>sideEffects: Unknown</c>, which Kubernetes accepts only before version 1.22.</summary>
    public bool RejectsDryRuns { get; init; }

    public bool DeniesUpdates { get; init; }

    public void Dispose()
    {
        ns.Api.Delete("mutatingwebhookconfigurations", name);
        Wait.Until(() => !IsActive(), "the API server still calls the webhook");
        application.StopAsync(new CancellationToken(canceled: true)).GetAwaiter().GetResult();
        ((IDisposable)application).Dispose();
        certificate.Dispose();
    }

    // The API server loads its webhooks with a delay. Nothing else in a test creates a PodTemplate.
    private bool IsActive()
    {
        isCalled = false;
        ns.Api.DryRunCreate("podtemplates", """{ "metadata": { "name": "trial" } }""");
        return isCalled;
    }

    private async Task ReviewAsync(HttpContext context)
    {
        JsonNode review = (await JsonNode.ParseAsync(context.Request.Body, cancellationToken: context.RequestAborted))!;
        JsonNode request = review["request"]!;
        var response = new JsonObject { ["uid"] = (string?)request["uid"], ["allowed"] = true };
        if ((string?)request["kind"]!["kind"] == "PodTemplate")
        {
            isCalled = true;
        }
        else if (RejectsDryRuns && (bool)request["dryRun"]!)
        {
            response["allowed"] = false;
            response["status"] = new JsonObject { ["code"] = 400, ["message"] = "does not support dry run" };
        }
        else if (DeniesUpdates)
        {
            response["allowed"] = false;
        }
        else
        {
            byte[] patch = JsonSerializer.SerializeToUtf8Bytes(mutate(request), JsonSerializerOptions.Web);
            response["patchType"] = "JSONPatch";
            response["patch"] = Convert.ToBase64String(patch);
        }

        review.AsObject().Remove("request");
        review["response"] = response;
        context.Response.ContentType = "application/json";
        await context.Response.WriteAsync(review.ToJsonString(), context.RequestAborted);
    }
}
