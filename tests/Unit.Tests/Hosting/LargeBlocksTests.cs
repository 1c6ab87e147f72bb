using Pipeline.Hosting.Http;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class LargeBlocksTests
{
    const int Bytes = 64 * 1024;

    readonly LargeBlocks _blocks = new(Bytes);

    [Fact]
    public void Rent_always_returns_a_whole_block_and_rejects_larger_sizes()
    {
        using var pool = _blocks.Create();
        Assert.Equal(Bytes, pool.MaxBufferSize);
        foreach (var bytes in (int[])[-1, 0, 1, 4096, Bytes])
            using (var block = pool.Rent(bytes))
                Assert.Equal(Bytes, block.Memory.Length);
        Assert.Throws<ArgumentOutOfRangeException>(() => pool.Rent(Bytes + 1));
    }

    [Fact]
    public void A_block_that_is_disposed_twice_is_returned_to_the_pool_only_once()
    {
        using var one = _blocks.Create();
        using var other = _blocks.Create();
        var block = one.Rent();
        block.Memory.Span.Fill(1);
        block.Dispose();
        block.Dispose();
        Assert.True(block.Memory.IsEmpty);
        Assert.Equal(Bytes, _blocks.KeptBytes);
        // The next rental reuses that memory, even from another pool. The one after it gets new memory.
        using var again = other.Rent();
        using var next = other.Rent();
        Assert.Equal(0, _blocks.KeptBytes);
        next.Memory.Span.Clear();
        Assert.Equal(1, again.Memory.Span[0]);
    }

    [Fact]
    public void The_pool_keeps_at_most_KeptBytesMax()
    {
        using var pool = _blocks.Create();
        var all = Enumerable.Range(0, (LargeBlocks.KeptBytesMax / Bytes) + 10).Select(_ => pool.Rent()).ToList();
        all.ForEach(b => b.Dispose());
        Assert.Equal(LargeBlocks.KeptBytesMax, _blocks.KeptBytes);
    }

    [Fact]
    public async Task Concurrent_renters_never_share_a_block()
    {
        using var pool = _blocks.Create();
        await Parallel.ForEachAsync(Enumerable.Range(1, 2000), TestContext.Current.CancellationToken, async (i, _) =>
        {
            using var block = pool.Rent();
            System.Runtime.InteropServices.MemoryMarshal.Write(block.Memory.Span, i);
            await Task.Yield();
            Assert.Equal(i, System.Runtime.InteropServices.MemoryMarshal.Read<int>(block.Memory.Span));
        });
        Assert.InRange(_blocks.KeptBytes, Bytes, LargeBlocks.KeptBytesMax);
    }
}
