namespace ConsulPets.Sandbox.Tests.Streaming;

/// <summary>A large body that repeats one block and needs no memory.</summary>
internal sealed class RepeatedStream(byte[] block, int times) : Stream
{
    private long position;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        if (position == (long)block.Length * times)
        {
            return 0;
        }

        int start = (int)(position % block.Length);
        int bytesRead = Math.Min(count, block.Length - start);
        Array.Copy(block, start, buffer, offset, bytesRead);
        position += bytesRead;
        return bytesRead;
    }

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
