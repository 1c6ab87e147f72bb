using System.Buffers.Binary;

namespace Pipeline.Sinks.Postgres.Events.Aggregates;

/// <summary>Collects a batch's values for one histogram, in the bins of <see cref="LogLinearHistogram"/>.</summary>
struct HistogramBins
{
    List<ushort>? _bins;

    public void Add(long value) => (_bins ??= []).Add((ushort)LogLinearHistogram.BinOf(value));

    /// <returns>The encoded (bin, count) pairs, or null if no value was added.</returns>
    public readonly byte[]? Encode()
    {
        if (_bins is null)
            return null;
        _bins.Sort();
        var bytes = new byte[_bins.Count * LogLinearHistogram.EntryBytes];
        var length = 0;
        for (int first = 0, next = 0; first < _bins.Count; first = next, length += LogLinearHistogram.EntryBytes)
        {
            while (next < _bins.Count && _bins[next] == _bins[first])
                next++;
            BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(length), _bins[first]);
            BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(length + 2), (uint)(next - first));
        }
        return length == bytes.Length ? bytes : bytes[..length];
    }
}
