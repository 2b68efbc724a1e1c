namespace ConsulPets;

/// <summary>The result of a check that a command receives from the pipeline.</summary>
/// <param name="Service">The service, or a Pod as <c>namespace/name</c>. Null for a check of a pet set.</param>
/// <param name="From">The service that calls it, or null.</param>
internal sealed record PipedCheck(ConsulPetSetCheck Check, string? Service, string? From)
{
    /// <summary>False if a filter has removed the name of the set, or if no set was found.</summary>
    public bool HasPetSet => Check.PetSet.Length > 0;

    /// <summary>Returns what was checked, for example "service pay from web on default/consul".</summary>
    public string DescribeSubject()
    {
        if (Service is null)
        {
            return "the input";
        }

        string kind = Service.Contains('/', StringComparison.Ordinal) ? "Pod" : "service";
        string? caller = From is null ? null : $" from {From}";
        string? set = HasPetSet ? $" on {new PetSetReference(Check)}" : null;
        return $"{kind} {Service}{caller}{set}";
    }
}
