using Microsoft.Win32.SafeHandles;

namespace Pipeline.Analysis.Python;

/// <summary>The memory mapping behind a <see cref="SharedMemory"/>. Disposing of it unmaps the memory.</summary>
interface IMapping : IDisposable
{
    nint Start { get; }

    /// <summary>Allows the pages of a range to be freed.</summary>
    void Release(long offset, long bytes);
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
    const int RetainedBytes = 16 * 1024 * 1024;

    readonly int _pageSize = Environment.SystemPageSize;

    public static long GetTotalBytes(int arrayBytes) => Environment.SystemPageSize + (2L * arrayBytes);

    /// <summary>The id that the worker writes when it starts a call.</summary>
    public long LastStartedCall => Volatile.Read(ref *(long*)mapping.Start);

    /// <summary>How many records of its batch a transform has started. The host resets it before the call.</summary>
    public ref long StartedRecords => ref ((long*)mapping.Start)[1];

    public byte[] ReadResultBytes(int count) =>
        count >= 0 && count <= arrayBytes
            ? new ReadOnlySpan<byte>((byte*)mapping.Start + _pageSize + arrayBytes, count).ToArray()
            : throw new FrameException($"a result of {count} bytes lies outside the shared memory");

    public Span<byte> GetRequestSpan(int bytes) =>
        bytes <= arrayBytes
            ? new((byte*)mapping.Start + _pageSize, bytes)
            : throw new ArgumentOutOfRangeException(nameof(bytes));

    /// <summary>Copies an array from the result region. Checks the bounds, because the worker isn't trusted.</summary>
    public double[] ReadResultArray(long offset, int count)
    {
        if (offset < 0 || offset % 8 != 0 || offset > arrayBytes - (8L * count))
            throw new FrameException($"an array of {count} numbers at offset {offset} lies outside the shared memory");
        return new ReadOnlySpan<double>((byte*)mapping.Start + _pageSize + arrayBytes + offset, count).ToArray();
    }

    /// <summary>Frees the pages that a call used beyond <see cref="RetainedBytes"/>.</summary>
    public void Trim(long requestBytes, long resultBytes)
    {
        if (requestBytes > RetainedBytes)
            mapping.Release(_pageSize + RetainedBytes, requestBytes - RetainedBytes);
        if (resultBytes > RetainedBytes)
            mapping.Release(_pageSize + arrayBytes + RetainedBytes, Math.Min(resultBytes, arrayBytes) - RetainedBytes);
    }

    public void Dispose() => mapping.Dispose();
}

/// <summary>
/// A sealed memfd that the zygote created for a worker. It has no path, and is freed when the last process closes it.
/// </summary>
sealed class SealedMemory(SafeFileHandle memory, long bytes) : IMapping
{
    nint _start = LinuxSyscalls.Map(memory, bytes);

    public nint Start => _start;

    public void Release(long offset, long length) => LinuxSyscalls.PunchHole(memory, offset, length);

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _start, 0) is var start and not 0)
            LinuxSyscalls.Unmap(start, bytes);
        memory.Dispose();
    }
}
