using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Store;
using Microsoft.AspNetCore.Http;

namespace ConsulPets.Sandbox.Faults;

/// <summary>Applies faults to calls before they reach the API.</summary>
internal sealed class FaultGate(FaultRules rules, ObjectStore store)
{
    public Task PassAsync(HttpContext context, RequestInfo request, Func<Task> next)
    {
        foreach (FaultRule fault in rules.Take(request))
        {
            switch (fault.Effect)
            {
                case FaultEffect.Status:
                    return Answers.SendAsync(context, Refusal(fault, request));
                case FaultEffect.Drop:
                    context.Abort();
                    return Task.CompletedTask;
                case FaultEffect.Hang:
                    return Task.Delay(Timeout.Infinite, context.RequestAborted)
                        .ContinueWith(static _ => { }, TaskScheduler.Default);
                case FaultEffect.EndWatches:
                    EndWatches(fault.Kind);
                    break;
                default:
                    store.Compact();
                    break;
            }
        }

        return next();
    }

    private static ApiException Refusal(FaultRule fault, RequestInfo request)
    {
        if (fault.Code == 409 && request.Kind is { } kind)
        {
            return request.Verb == "create"
                ? ApiException.AlreadyExists(kind, request.Name)
                : ApiException.Conflict(kind, request.Name);
        }

        string reason = fault.Code switch
        {
            401 => "Unauthorized",
            403 => "Forbidden",
            404 => "NotFound",
            410 => "Expired",
            429 => "TooManyRequests",
            503 => "ServiceUnavailable",
            504 => "Timeout",
            _ => "InternalError",
        };
        return new ApiException(
            fault.Code,
            reason,
            "simulated fault",
            new JsonObject { ["retryAfterSeconds"] = fault.RetryAfterSeconds }
        );
    }

    private void EndWatches(ResourceKind? kind)
    {
        if (kind is null)
        {
            store.EndWatches();
            return;
        }

        // A watch covers one namespace, or all of them.
        foreach (
            StoredObject place in store.List(ResourceKinds.Namespaces.Group, ResourceKinds.Namespaces.Plural).Items
        )
        {
            store.EndWatches(kind.Key(place.Name, string.Empty));
        }
    }
}

/// <summary>The requested faults.</summary>
internal sealed class FaultRules
{
    private readonly Lock gate = new();
    private readonly List<FaultRule> rules = [];
    private int lastId;

    public FaultRule Add(FaultRule rule)
    {
        lock (gate)
        {
            rules.Add(rule with { Id = ++lastId, Seen = 0 });
            return rules[^1];
        }
    }

    public FaultRule[] List()
    {
        lock (gate)
        {
            return [.. rules];
        }
    }

    public void Clear()
    {
        lock (gate)
        {
            rules.Clear();
        }
    }

    /// <summary>
    /// Returns the faults that this call suffers, and counts it. Faults after one that ends the call do not see it.
    /// </summary>
    public IReadOnlyList<FaultRule> Take(RequestInfo request)
    {
        List<FaultRule> due = [];
        lock (gate)
        {
            for (int index = 0; index < rules.Count; index++)
            {
                FaultRule before = rules[index];
                if (!before.Matches(request))
                {
                    continue;
                }

                rules[index] = before with { Seen = before.Seen + 1 };
                if (rules[index].Hits == before.Hits)
                {
                    continue;
                }

                due.Add(before);
                if (before.Effect is FaultEffect.Status or FaultEffect.Drop)
                {
                    break;
                }
            }
        }

        return due;
    }
}
