using ConsulPets.Engine.Sessions;

namespace ConsulPets.Engine.Tests;

public sealed class SocketOwnerTests
{
    private static readonly string Listener = FormatLine(0x2134, 0, "0A", 1000, 11);
    private static readonly string Accepted = FormatLine(0x2134, 0xC000, "01", 1000, 12);

    [Theory]
    [InlineData(1000, 13, false)]
    [InlineData(0, 13, false)]
    [InlineData(1001, 13, true)]
    [InlineData(0, 0, true)]
    public void Client_must_be_an_open_socket_of_the_owner_or_of_root(int user, int inode, bool isOther) =>
        Assert.Equal(isOther, IsOtherUser(Listener, Accepted, FormatLine(0xC000, 0x2134, "01", user, inode)));

    [Theory]
    [InlineData(1000, false)]
    [InlineData(0, true)]
    public void Root_in_WSL_can_be_any_user_of_Windows(int user, bool isOther)
    {
        string[] lines = [Listener, Accepted, FormatLine(0xC000, 0x2134, "01", user, 13)];
        Assert.Equal(isOther, SocketOwner.IsOtherUser(lines, 0x2134, 0xC000, isWsl: true));
    }

    [Fact]
    public void Client_that_has_reset_its_connection_can_be_anybody() => Assert.True(IsOtherUser(Listener));

    [Fact]
    public void Client_that_the_system_does_not_list_can_be_anybody()
    {
        Assert.True(IsOtherUser(Listener, Accepted));
        Assert.True(IsOtherUser());
    }

    private static bool IsOtherUser(params string[] lines) => SocketOwner.IsOtherUser(lines, 0x2134, 0xC000);

    private static string FormatLine(int port, int peerPort, string state, int user, int inode) =>
        $"   0: 0100007F:{port:X4} 0100007F:{peerPort:X4} {state} 00000000:00000000 00:00000000 00000000  {user}  0 {inode} 1";
}
