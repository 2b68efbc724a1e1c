using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Controllers;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api.Objects;

/// <summary>Deletes a Pod if its disruption budget allows that.</summary>
internal sealed class Evictions(ObjectRegistry registry)
{
    public async Task CreateAsync(ApiCall call)
    {
        JsonObject? eviction = await call.Http.Request.ReadObjectAsync();
        StoredObject pod = registry.Find(call.Kind, call.Request.Namespace, call.Request.Name)
            ?? throw ApiException.NotFound(call.Kind, call.Request.Name);
        DeleteRequest request = ObjectWriter.ReadDeleteOptions(call, eviction.GetObject("deleteOptions"));
        if (pod.Json.GetString("status", "phase") == "Running" && !pod.IsBeingDeleted)
        {
            StoredObject[] budgets =
            [
                .. registry
                    .List(ResourceKinds.DisruptionBudgets, pod.Namespace)
                    .Where(budget =>
                        ObjectSelector.FromManifest(budget.Json.GetObject("spec", "selector")).Matches(pod.Json)
                    ),
            ];
            if (budgets.Length > 1)
            {
                throw new ApiException(
                    500,
                    "InternalError",
                    "This pod has more than one PodDisruptionBudget, which eviction does not support."
                );
            }

            if (budgets.Length == 1)
            {
                ConsumeDisruption(budgets[0], pod, request.DryRun);
            }
        }

        registry.Delete(call.Kind, pod.Namespace, pod.Name, request with { Uid = request.Uid ?? pod.Uid });
        await Responses.SendSuccessAsync(call.Http, 201);
    }

    // The registry repeats the change after a concurrent write, so two evictions never use the same disruption.
    private void ConsumeDisruption(StoredObject budget, StoredObject pod, bool isDryRun) =>
        registry.Update(
            ResourceKinds.DisruptionBudgets,
            budget.Namespace,
            budget.Name,
            liveBudget => ConsumeDisruption(liveBudget, pod.Json),
            new WriteRequest("kube-apiserver", Subresource: "status", DryRun: isDryRun)
        );

    private JsonObject? ConsumeDisruption(JsonObject budget, JsonObject pod)
    {
        long currentHealthy = budget.GetNumber("status", "currentHealthy") ?? 0;
        long desiredHealthy = budget.GetNumber("status", "desiredHealthy") ?? 0;
        long disruptionsAllowed = budget.GetNumber("status", "disruptionsAllowed") ?? 0;
        if (!PodState.IsReady(pod) && currentHealthy >= desiredHealthy && desiredHealthy > 0)
        {
            return null;
        }

        // The status is stale until the controller has processed the latest version of the budget.
        long observedGeneration = budget.GetNumber("status", "observedGeneration") ?? 0;
        long generation = budget.GetNumber("metadata", "generation") ?? 0;
        bool isStale = observedGeneration < generation;
        if (isStale || disruptionsAllowed <= 0)
        {
            string cause = isStale
                ? "The disruption budget is still being processed by the server."
                : $"The disruption budget needs {desiredHealthy} healthy pods and has {currentHealthy} currently";
            throw new ApiException(
                429,
                "TooManyRequests",
                "Cannot evict pod as it would violate the pod's disruption budget.",
                new JsonObject
                {
                    ["causes"] = new JsonArray(new JsonObject { ["reason"] = "DisruptionBudget", ["message"] = cause }),
                }
            );
        }

        JsonObject status = budget.GetOrAddObject("status");
        status["disruptionsAllowed"] = disruptionsAllowed - 1;
        status.GetOrAddObject("disruptedPods")[pod.GetString("metadata", "name")!] = JsonText.FormatTimestamp(
            registry.Clock.GetUtcNow()
        );
        return budget;
    }
}
