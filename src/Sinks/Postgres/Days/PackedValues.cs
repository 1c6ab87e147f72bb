using System.Buffers.Binary;

namespace Pipeline.Sinks.Postgres.Days;

/// <summary>Packs values into a <c>bytea</c> in SQL, and reads them. Each read advances the span.</summary>
static class PackedValues
{
    static readonly DateTime PostgresEpoch = new(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    public static string IntSql(string value) => $"int4send(coalesce({value}, 0)::int)";

    public static string BytesSql(string value) => $"{IntSql($"length({value})")} || coalesce({value}, '')";

    public static DateTime ReadTime(ref ReadOnlySpan<byte> packed) =>
        PostgresEpoch.AddTicks(ReadLong(ref packed) * TimeSpan.TicksPerMicrosecond);

    public static byte ReadByte(ref ReadOnlySpan<byte> packed) => Take(ref packed, 1)[0];

    public static int ReadInt(ref ReadOnlySpan<byte> packed) =>
        BinaryPrimitives.ReadInt32BigEndian(Take(ref packed, sizeof(int)));

    public static long ReadLong(ref ReadOnlySpan<byte> packed) =>
        BinaryPrimitives.ReadInt64BigEndian(Take(ref packed, sizeof(long)));

    public static ReadOnlySpan<byte> ReadBytes(scoped ref ReadOnlySpan<byte> packed) =>
        Take(ref packed, ReadInt(ref packed));

    static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> packed, int length)
    {
        var taken = packed[..length];
        packed = packed[length..];
        return taken;
    }
}
