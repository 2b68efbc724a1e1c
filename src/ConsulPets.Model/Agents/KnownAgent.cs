using System.Net;

namespace ConsulPets.Agents;

/// <summary>A client agent that a server has known. Its address can belong to another program by now.</summary>
/// <param name="IsRecent">Whether the server knew the agent until its last stop, or later.</param>
internal sealed record KnownAgent(string Name, IPEndPoint Address, bool IsRecent = true)
{
    /// <summary>Whether the only source is a volume that can be a copy from another set.</summary>
    public bool IsFromCopy { get; init; }

    /// <summary>Returns the client agents in an observation that have neither failed nor left.</summary>
    public static IEnumerable<KnownAgent> FromObservation(PetSetObservation? set) =>
        FromMembers(
            AgentRules
                .GetMembers(set)
                .Where(static member => member is { IsServer: false, Status: ConsulMemberStatus.Alive })
        );

    public static IEnumerable<KnownAgent> FromMembers(IEnumerable<ObservedMember> members)
    {
        foreach (ObservedMember member in members)
        {
            if (IPEndPoint.TryParse(member.GossipAddress, out IPEndPoint? address))
            {
                yield return new KnownAgent(member.Name, address);
            }
        }
    }

    /// <summary>
    /// Returns the members in a server's file <c>serf/local.snapshot</c>, which also lists servers. A server that
    /// leaves appends the line <c>leave</c>. Consul then ignores the earlier lines, but they remain in the file.
    /// </summary>
    public static IEnumerable<KnownAgent> ParseGossipHistory(string history)
    {
        var members = new Dictionary<string, (IPEndPoint Address, int Leaves)>();
        int leaveCount = 0;
        foreach (string line in history.Split('\n'))
        {
            switch (line.Split(' '))
            {
                case ["alive:", .. var nameParts, var addressText]
                    when IPEndPoint.TryParse(addressText, out IPEndPoint? address):
                    members[string.Join(' ', nameParts)] = (address, leaveCount);
                    break;
                case ["not-alive:", .. var name]:
                    members.Remove(string.Join(' ', name));
                    break;
                case ["leave"]:
                    leaveCount++;
                    break;
            }
        }

        return members.Select(pair => new KnownAgent(
            pair.Key,
            pair.Value.Address,
            IsRecent: leaveCount - pair.Value.Leaves <= 1
        ));
    }

    /// <summary>Returns whether a member is alive, and has the name and the address of this agent.</summary>
    public bool Matches(ObservedMember member) =>
        member is { IsServer: false, Status: ConsulMemberStatus.Alive }
        && member.Name == Name
        && member.GossipAddress == Address.ToString();
}
