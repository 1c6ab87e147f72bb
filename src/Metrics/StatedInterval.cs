using System.Buffers.Binary;

namespace Pipeline.Metrics;

/// <summary>An entry of <c>activity.stated_times</c>: these three numbers, big-endian. Lists merge by concatenation.</summary>
/// <param name="BeginMs">Unix time.</param>
/// <param name="ExtraMs">Time that is paid at <paramref name="BeginMs"/>, but covers no clock time.</param>
readonly record struct StatedInterval(long BeginMs, int LengthMs, int ExtraMs)
{
    const int Bytes = 16;

    public long EndMs => BeginMs + LengthMs;

    /// <summary>
    /// Rounds to milliseconds, because decimal hours such as 4.1 are slightly short in floating point. Rounding both
    /// ends keeps adjoining intervals together.
    /// </summary>
    public static StatedInterval Ending(long endUs, int lengthUs, int extraMs)
    {
        var (begin, end) = ((endUs - lengthUs + 500) / 1000, (endUs + 500) / 1000);
        return new(begin, (int)(end - begin), extraMs);
    }

    public void AppendTo(List<StatedInterval> list)
    {
        if (ExtraMs == 0 && list is [.., var last] && last.EndMs == BeginMs)
            list[^1] = last with { LengthMs = last.LengthMs + LengthMs };
        else
            list.Add(this);
    }

    public static byte[] Encode(List<StatedInterval> list)
    {
        var bytes = new byte[list.Count * Bytes];
        for (var i = 0; i < list.Count; i++)
        {
            var entry = bytes.AsSpan(i * Bytes);
            BinaryPrimitives.WriteInt64BigEndian(entry, list[i].BeginMs);
            BinaryPrimitives.WriteInt32BigEndian(entry[8..], list[i].LengthMs);
            BinaryPrimitives.WriteInt32BigEndian(entry[12..], list[i].ExtraMs);
        }
        return bytes;
    }

    public static IEnumerable<StatedInterval> Decode(byte[] bytes)
    {
        for (var i = 0; i < bytes.Length; i += Bytes)
            yield return new(
                BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(i)),
                BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(i + 8)),
                BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(i + 12))
            );
    }
}
