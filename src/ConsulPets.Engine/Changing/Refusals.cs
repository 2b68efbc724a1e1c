namespace ConsulPets.Engine.Changing;

internal static class Refusals
{
    public static ConsulPetsException ToException(this PlanRefusal refusal, object? target) => new(refusal.ErrorId, refusal.Message, refusal.Advice, target);

    public static void ThrowIfRefused(this ConsulPetPlan plan, object? target)
    {
        if (plan.Refusal is { } refusal)
        {
            throw refusal.ToException(target);
        }
    }
}
