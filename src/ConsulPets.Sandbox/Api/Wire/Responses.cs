using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;
using Microsoft.AspNetCore.Http;

namespace ConsulPets.Sandbox.Api.Wire;

/// <summary>Writes HTTP responses.</summary>
internal static class Responses
{
    public static Task SendAsync(HttpContext context, ApiException error)
    {
        if (error.Details.GetNumber("retryAfterSeconds") is { } seconds)
        {
            context.Response.Headers.RetryAfter = seconds.ToString(CultureInfo.InvariantCulture);
        }

        return SendAsync(context, error.Code, error.ToStatus());
    }

    public static Task SendAsync(HttpContext context, int code, JsonNode json) =>
        SendAsync(context, code, JsonSerializer.SerializeToUtf8Bytes(json, JsonText.Options));

    public static Task SendSuccessAsync(HttpContext context, int code) =>
        SendAsync(
            context,
            code,
            new JsonObject
            {
                ["kind"] = "Status",
                ["apiVersion"] = "v1",
                ["status"] = "Success",
            }
        );

    public static Task SendTextAsync(HttpContext context, string text) =>
        SendAsync(context, 200, Encoding.UTF8.GetBytes(text), "text/plain; charset=utf-8");

    public static async Task SendAsync(
        HttpContext context,
        int code,
        ReadOnlyMemory<byte> body,
        string contentType = "application/json"
    )
    {
        context.Response.StatusCode = code;
        context.Response.ContentType = contentType;
        context.Response.ContentLength = body.Length;
        if (!HttpMethods.IsHead(context.Request.Method))
        {
            await context.Response.BodyWriter.WriteAsync(body, context.RequestAborted);
        }
    }
}
