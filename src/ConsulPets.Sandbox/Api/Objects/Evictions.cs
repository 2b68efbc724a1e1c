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
        DeleteRequest request = ObjectWriter.Deletion(call, eviction.Part("deleteOptions"));
        if (pod.Json.Text("status", "phase") == "Running" && !pod.IsBeingDeleted)
        {
            StoredObject[] budgets =
            [
                .. registry
                    .List(ResourceKinds.DisruptionBudgets, pod.Namespace)
                    .Where(budget => ObjectSelector.OfManifest(budget.Json.Part("spec", "selector")).Matches(pod.Json)),
            ];
            if (budgets.Length > 1)
            {
                throw new ApiException(
                    500,
                    "InternalError",
                    "This pod has more than one PodDisruptionBudget, which eviction does not support."
                );
            }

            Array.ForEach(budgets, budget => Spend(budget, pod, request.DryRun));
        }

        registry.Delete(call.Kind, pod.Namespace, pod.Name, request with { Uid = request.Uid ?? pod.Uid });
        await Answers.SendSuccessAsync(call.Http, 201);
    }

    // The registry repeats the change after a concurrent write, so two evictions never use the same disruption.
    private void Spend(StoredObject budget, StoredObject pod, bool isDryRun) =>
        registry.Update(
            ResourceKinds.DisruptionBudgets,
            budget.Namespace,
            budget.Name,
            live => Spend(live, pod.Json),
            new WriteRequest("kube-apiserver", Subresource: "status", DryRun: isDryRun)
        );

    private JsonObject? Spend(JsonObject budget, JsonObject pod)
    {
        long healthy = budget.Number("status", "currentHealthy") ?? 0;
        long desired = budget.Number("status", "desiredHealthy") ?? 0;
        long allowed = budget.Number("status", "disruptionsAllowed") ?? 0;
        if (!PodState.IsReady(pod) && healthy >= desired && desired > 0)
        {
            return null;
        }

        // The budget's controller has not yet seen the latest version of it.
        bool isStale =
            (budget.Number("status", "observedGeneration") ?? 0) < (budget.Number("metadata", "generation") ?? 0);
        if (isStale || allowed <= 0)
        {
            string why = isStale
                ? "The disruption budget is still being processed by the server."
                : $"The disruption budget needs {desired} healthy pods and has {healthy} currently";
            throw new ApiException(
                429,
                "TooManyRequests",
                "Cannot evict pod as it would violate the pod's disruption budget.",
                new JsonObject
                {
                    ["causes"] = new JsonArray(new JsonObject { ["reason"] = "DisruptionBudget", ["message"] = why }),
                }
            );
        }

        JsonObject status = budget.Make("status");
        status["disruptionsAllowed"] = allowed - 1;
        status.Make("disruptedPods")[pod.Text("metadata", "name")!] = JsonText.Timestamp(registry.Clock.GetUtcNow());
        return budget;
    }
}
