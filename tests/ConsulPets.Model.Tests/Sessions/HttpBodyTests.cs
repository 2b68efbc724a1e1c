using System.Text;
using ConsulPets.Sessions;

namespace ConsulPets.Model.Tests.Sessions;

public sealed class HttpBodyTests
{
    [Theory]
    [InlineData("GET", "200 OK\r\nContent-Length: 3", "abc")]
    [InlineData(
        "GET",
        "200 OK\r\nTransfer-Encoding: chunked",
        "3;a=b\r\n0\r\n\r\nA\r\n0123456789\r\n0\r\nA: b\r\n\r\n"
    )]
    [InlineData("HEAD", "200 OK\r\nContent-Length: 3", "")]
    [InlineData("GET", "304 Not Modified", "")]
    [InlineData("PUT", "100 Continue", "")]
    public void End_of_a_response_is_found_in_packets_of_any_size(string method, string head, string text)
    {
        byte[] data = Encoding.ASCII.GetBytes($"{text}HTTP/1.1 200 OK\r\n\r\n");
        foreach (int size in Enumerable.Range(1, data.Length))
        {
            HttpBody body = Parse($"HTTP/1.1 {head}\r\n\r\n")!.GetResponseBody(method);

            Assert.Equal(text.Length, data.Chunk(size).Sum(packet => body.Consume(packet)));
            Assert.True(body.IsComplete);
        }
    }

    [Theory]
    [InlineData("\u0016\u0003\u0001 TLS\n")]
    [InlineData("PUT / HTTP/1.1\r\nContent-Length: -1\r\n\r\n")]
    [InlineData("PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n")]
    public void Request_whose_end_is_unknown_is_rejected(string head) =>
        Assert.Throws<InvalidDataException>(() => Parse(head)!.GetRequestBody().Consume("FFFFFFFFFFFFFFFF\r\n"u8));

    private static HttpHead? Parse(string text) => HttpHead.Parse(Encoding.ASCII.GetBytes(text));
}
