using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;

namespace Pipeline.Hosting.Http;

/// <summary>
/// Provides Kestrel with memory pools of large blocks. Each default block of 4 KiB costs a system call, a thread
/// wake-up and a copy, which dominates the CPU time for a large body (see src/Analysis/README.md). A connection that
/// is waiting for data holds no block.
/// </summary>
sealed class LargeBlocks(int blockBytes) : IMemoryPoolFactory<byte>
{
    /// <summary>The maximum total size of the free blocks in the pool. The rest are garbage collected.</summary>
    public const int KeptBytesMax = 16 * 1024 * 1024;

    readonly ConcurrentStack<byte[]> _freeBlocks = new();
    int _freeCount;

    /// <summary>Creates a pool over the shared blocks. Kestrel calls this for each address and I/O queue.</summary>
    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => new Pool(this, blockBytes);

    public long KeptBytes => (long)Volatile.Read(ref _freeCount) * blockBytes;

    byte[] Take()
    {
        if (!_freeBlocks.TryPop(out var bytes))
            return GC.AllocateUninitializedArray<byte>(blockBytes, pinned: true);
        Interlocked.Decrement(ref _freeCount);
        return bytes;
    }

    void Return(byte[] bytes)
    {
        if (Interlocked.Increment(ref _freeCount) <= KeptBytesMax / blockBytes)
            _freeBlocks.Push(bytes);
        else
            Interlocked.Decrement(ref _freeCount);
    }

    sealed class Pool(LargeBlocks blocks, int blockBytes) : MemoryPool<byte>
    {
        public override int MaxBufferSize => blockBytes;

        public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, blockBytes);
            return new Block(blocks);
        }

        protected override void Dispose(bool disposing)
        {
            // There is nothing to release, because all pools share the blocks.
        }
    }

    sealed class Block(LargeBlocks blocks) : IMemoryOwner<byte>
    {
        byte[]? _bytes = blocks.Take();

        public Memory<byte> Memory => _bytes;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _bytes, null) is { } bytes)
                blocks.Return(bytes);
        }
    }
}
