using ConsulPets.Kubernetes;

namespace ConsulPets.Model.Tests;

public sealed class NetworkAddressTests
{
    [Theory]
    [InlineData("10.244.1.7", "10.244.9.1:8300", true)]
    [InlineData("10.244.1.7", "10.245.1.7", false)]
    [InlineData("fd00::7", "[fd00:0:0:2::1]:8300", true)]
    [InlineData("2001:db8:1::7", "2001:db8:2::7", false)]
    [InlineData("10.244.1.7", "::ffff:10.244.1.8", true)]
    [InlineData("10.244.1.7", "af4::", false)]
    [InlineData("10.244.1.7", "consul-0", false)]
    public void Addresses_of_one_cluster_share_a_network(string address, string other, bool isNear) =>
        Assert.Equal(isNear, NetworkAddress.Parse(address)!.IsInSameNetwork(NetworkAddress.Parse(other)));
}
