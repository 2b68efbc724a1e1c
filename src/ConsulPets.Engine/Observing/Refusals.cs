namespace ConsulPets.Engine.Observing;

internal static class Refusals
{
    public static ConsulPetsException ToException(this PlanRefusal refusal, object? target) =>
        new(refusal.ErrorId, refusal.Message, refusal.Advice, target);

    public static void Throw(this PlanRefusal refusal, object? target) => throw refusal.ToException(target);
}
