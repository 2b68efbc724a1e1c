using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Pods;
using ConsulPets.Sandbox.Store;
using Microsoft.AspNetCore.Http;

namespace ConsulPets.Sandbox.Faults;

/// <summary>The administrator's paths below <c>/sandbox/</c>, described in docs/sandbox.md.</summary>
internal sealed class FaultRoutes(FaultRules rules, INodeFaults nodes)
{
    /// <summary>Answers a request. Returns false for an unknown path.</summary>
    public async Task<bool> TryAnswerAsync(HttpContext context)
    {
        string[] path = context.Request.Path.Value!.Split('/', StringSplitOptions.RemoveEmptyEntries);
        switch (context.Request.Method, path[1..])
        {
            case ("POST", ["faults"]):
                using (var reader = new StreamReader(context.Request.Body))
                {
                    string body = await reader.ReadToEndAsync(context.RequestAborted);
                    FaultRule rule = rules.Add(FaultRule.Parse(body));
                    await Responses.SendAsync(context, 201, FaultRule.ToJson(rule));
                }

                return true;
            case ("GET", ["faults"]):
                await Responses.SendAsync(context, 200, FaultRule.ToJson(new { faults = rules.List() }));
                return true;
            case ("DELETE", ["faults"]):
                rules.Clear();
                break;
            case ("POST", ["nodes", var node, "stop" or "start"]):
                RequireFound(nodes.SetStopped(node, path[^1] == "stop"), ResourceKinds.Nodes, node);
                break;
            case ("POST", ["pods", var namespaceName, var pod, "disconnect" or "connect"]):
                RequireFound(
                    nodes.SetDisconnected(namespaceName, pod, path[^1] == "disconnect"),
                    ResourceKinds.Pods,
                    pod
                );
                break;
            case ("POST", ["pods", var namespaceName, var pod, "kill"]):
                RequireFound(nodes.Kill(namespaceName, pod), ResourceKinds.Pods, pod);
                break;
            default:
                return false;
        }

        await Responses.SendSuccessAsync(context, 200);
        return true;
    }

    private static void RequireFound(bool isFound, ResourceKind kind, string name)
    {
        if (!isFound)
        {
            throw ApiException.NotFound(kind, name);
        }
    }
}
