using Microsoft.Win32.SafeHandles;

namespace Pipeline.Analysis.Python;

/// <summary>The memory mapping behind a <see cref="SharedMemory"/>. Disposing of it unmaps the memory.</summary>
interface IMapping : IDisposable
{
    nint Start { get; }

    /// <summary>Allows the pages of a range to be freed.</summary>
    void Release(long from, long bytes);
}

/// <summary>
/// The memory that the host shares with one worker. It has three regions: a page with the id of the last started call,
/// the request's arrays, and the result's arrays.
/// </summary>
sealed unsafe class SharedMemory(IMapping mapping, int arrayBytes) : IDisposable
{
    /// <summary>
    /// The part of each array region that stays allocated after a call. Larger calls are rare, and allocating pages
    /// again costs 0.3 ms per MiB.
    /// </summary>
    const int KeptBytes = 16 * 1024 * 1024;

    readonly int _page = Environment.SystemPageSize;

    public static long Bytes(int arrayBytes) => Environment.SystemPageSize + (2L * arrayBytes);

    /// <summary>The id that the worker writes when it starts a call.</summary>
    public long CallBegun => Volatile.Read(ref *(long*)mapping.Start);

    public Span<byte> Request(int bytes) =>
        bytes <= arrayBytes
            ? new((byte*)mapping.Start + _page, bytes)
            : throw new ArgumentOutOfRangeException(nameof(bytes));

    /// <summary>
    /// Copies an array from the result region. The bounds come from the worker, so they are validated.
    /// </summary>
    public double[] Read(long at, int count)
    {
        if (at < 0 || at % 8 != 0 || at > arrayBytes - (8L * count))
            throw new FrameException($"an array of {count} numbers at offset {at} lies outside the shared memory");
        return new ReadOnlySpan<double>((byte*)mapping.Start + _page + arrayBytes + at, count).ToArray();
    }

    /// <summary>Frees the pages that a call used beyond <see cref="KeptBytes"/>.</summary>
    public void Trim(long requestBytes, long resultBytes)
    {
        if (requestBytes > KeptBytes)
            mapping.Release(_page + KeptBytes, requestBytes - KeptBytes);
        if (resultBytes > KeptBytes)
            mapping.Release(_page + arrayBytes + KeptBytes, Math.Min(resultBytes, arrayBytes) - KeptBytes);
    }

    public void Dispose() => mapping.Dispose();
}

/// <summary>
/// A sealed memfd that the zygote created for a worker. It has no path, and is freed when the last process closes it.
/// </summary>
sealed class SealedMemory(SafeFileHandle memory, long bytes) : IMapping
{
    nint _start = Kernel.Map(memory, bytes);

    public nint Start => _start;

    public void Release(long from, long length) => Kernel.PunchHole(memory, from, length);

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _start, 0) is var start and not 0)
            Kernel.Unmap(start, bytes);
        memory.Dispose();
    }
}
