namespace Pipeline.Hosting.Http;

/// <summary>
/// Limits the total size of the request bodies that are being read or processed, so that an overloaded host responds
/// with 503 instead of running out of memory.
/// </summary>
class InFlightBytes(long max)
{
    long _bytes;

    public long Bytes => Interlocked.Read(ref _bytes);

    public long Max => max;

    public virtual bool TryReserve(long bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) <= max)
            return true;
        Interlocked.Add(ref _bytes, -bytes);
        return false;
    }

    public virtual void Release(long bytes) => Interlocked.Add(ref _bytes, -bytes);
}
