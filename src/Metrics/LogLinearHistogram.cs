using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Pipeline.Metrics;

/// <summary>
/// Counts non-negative integers in log-linear bins: one bin per value below 64, and 64 bins per power of two above it.
/// The middle of a bin is therefore within 1/128 (0.8 %) of every value in the bin. This is Gil Tene's HdrHistogram
/// with a fixed precision. Histograms merge by addition.
/// </summary>
/// <remarks>
/// The stored form is a list of 6-byte big-endian entries: the bin (2 bytes) and its count (4 bytes). A bin may appear
/// more than once, so the database can merge histograms by concatenating them.
/// </remarks>
sealed class LogLinearHistogram
{
    public const int EntryBytes = 6;

    const int LinearBits = 6,
        Linear = 1 << LinearBits;

    readonly Dictionary<int, long> _bins = [];

    /// <summary>The bins in ascending order. Reset to null when a value is added.</summary>
    int[]? _ordered;

    public long Count { get; private set; }

    /// <param name="value">At least 0.</param>
    public static int BinOf(long value)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(value);
        if (value < Linear)
            return (int)value;
        var shift = BitOperations.Log2((ulong)value) - LinearBits;
        return (shift * Linear) + (int)(value >> shift);
    }

    /// <summary>The middle of a bin.</summary>
    public static double ValueOf(int bin)
    {
        if (bin < 2 * Linear)
            return bin;
        var shift = (bin / Linear) - 1;
        var lowest = (long)((bin % Linear) + Linear) << shift;
        return lowest + (((1L << shift) - 1) / 2.0);
    }

    public void Add(long value, long count = 1) => AddBin(BinOf(value), count);

    /// <summary>Adds a histogram in its stored form.</summary>
    public void Add(ReadOnlySpan<byte> entries)
    {
        for (; entries.Length >= EntryBytes; entries = entries[EntryBytes..])
            AddBin(BinaryPrimitives.ReadUInt16BigEndian(entries), BinaryPrimitives.ReadUInt32BigEndian(entries[2..]));
    }

    public void Add(LogLinearHistogram other)
    {
        foreach (var (bin, count) in other._bins)
            AddBin(bin, count);
    }

    void AddBin(int bin, long count)
    {
        CollectionsMarshal.GetValueRefOrAddDefault(_bins, bin, out _) += count;
        _ordered = null;
        Count += count;
    }

    /// <summary>
    /// Method R-7 of Hyndman and Fan (1996): interpolates linearly between the two order statistics around
    /// <c>p (n − 1)</c>.
    /// </summary>
    /// <param name="p">From 0 to 1.</param>
    /// <returns>Null if there are no values.</returns>
    public double? Percentile(double p)
    {
        if (Count == 0)
            return null;
        var rank = p * (Count - 1);
        var below = (long)Math.Floor(rank);
        var low = OrderStatistic(below);
        return below + 1 < Count && rank > below ? low + ((rank - below) * (OrderStatistic(below + 1) - low)) : low;
    }

    /// <summary>The mean of the values up to a maximum. Each value counts as the middle of its bin.</summary>
    /// <returns>Null if there are no values.</returns>
    public double? Mean(long max)
    {
        var (last, sum, count) = (BinOf(max), 0.0, 0L);
        foreach (var (bin, n) in _bins)
            if (bin <= last)
                (sum, count) = (sum + (ValueOf(bin) * n), count + n);
        return count == 0 ? null : sum / count;
    }

    double OrderStatistic(long index)
    {
        if (_ordered is null)
        {
            int[] bins = [.. _bins.Keys];
            Array.Sort(bins);
            _ordered = bins;
        }
        var seen = 0L;
        foreach (var bin in _ordered)
            if ((seen += _bins[bin]) > index)
                return ValueOf(bin);
        throw new ArgumentOutOfRangeException(nameof(index));
    }
}
