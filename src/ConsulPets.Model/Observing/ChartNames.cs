namespace ConsulPets.Observing;

/// <summary>The names that are the same in each release of HashiCorp's chart.</summary>
internal static class ChartNames
{
    public const string InjectorLease = "consul-controller-lock";
}
