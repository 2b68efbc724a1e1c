namespace ConsulPets.Model.Tests.Consul;

public sealed class ApiRequestTests
{
    [Theory]
    [InlineData("kv/a", 60)]
    [InlineData("kv/a?index=7", 378.75)]
    [InlineData("/v1/kv/a?index=7&wait=8m", 570)]
    [InlineData("/snapshot?stale", 600)]
    public void Timeout_is_longer_than_Consul_waits(string path, double seconds) =>
        Assert.Equal(seconds, new ApiRequest("Get", path).Timeout.TotalSeconds);
}
