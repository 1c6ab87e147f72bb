using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;

namespace Pipeline.Sinks.EventBlocks;

/// <summary>The formats of the columns <c>minutes</c>, <c>times</c>, <c>places</c> and <c>rare</c> of <c>event_blocks</c>.</summary>
static class BlockFormat
{
    const int PlaceBytes = 20;

    static readonly JsonWriterOptions JsonOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        SkipValidation = true,
    };

    /// <summary>The Unix minute of each event, for SQL.</summary>
    public static int[] WriteMinutes(List<EventPlace> places) =>
        [.. places.Select(place => int.CreateSaturating(place.OccurredUs / TimeSpan.MicrosecondsPerMinute))];

    /// <summary>
    /// The Unix microsecond of each event, in little-endian order. Only hosts read it, and PostgreSQL sends bytes many
    /// times faster than an array.
    /// </summary>
    public static byte[] WriteTimes(List<EventPlace> places)
    {
        var bytes = new byte[8 * places.Count];
        for (var row = 0; row < places.Count; row++)
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8 * row), places[row].OccurredUs);
        return bytes;
    }

    /// <remarks>.NET runs only on little-endian processors.</remarks>
    public static ReadOnlySpan<long> ReadTimes(byte[] times) => MemoryMarshal.Cast<byte, long>(times);

    /// <summary>All receipt times, then all offsets, then all log ids. Like values that are close together compress better.</summary>
    public static byte[] WritePlaces(List<EventPlace> places)
    {
        var (bytes, count) = (new byte[PlaceBytes * places.Count], places.Count);
        for (var row = 0; row < count; row++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8 * row), places[row].ReceivedUs);
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8 * (count + row)), places[row].Offset);
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan((16 * count) + (4 * row)), places[row].LogId);
        }
        return bytes;
    }

    public static EventPlace ReadPlace(ReadOnlySpan<long> times, ReadOnlySpan<byte> places, int row) =>
        new(
            times[row],
            BinaryPrimitives.ReadInt64LittleEndian(places[(8 * row)..]),
            BinaryPrimitives.ReadInt32LittleEndian(places[((16 * times.Length) + (4 * row))..]),
            BinaryPrimitives.ReadInt64LittleEndian(places[(8 * (times.Length + row))..])
        );

    public static List<EventPlace> ReadPlaces(byte[] times, byte[] places) =>
        [.. Enumerable.Range(0, times.Length / 8).Select(row => ReadPlace(ReadTimes(times), places, row))];

    /// <summary>
    /// Writes an object with each key's values by row, as in <c>{"data.ms": {"0": 12.5, "7": "slow"}}</c>. Null stands
    /// for an array or an object. Unlike <c>jsonb</c>, text keeps a number's spelling, and is half as large.
    /// </summary>
    public static void WriteRare(IBufferWriter<byte> bytes, IEnumerable<KeyValuePair<string, List<FieldValue>>> columns)
    {
        using var json = new Utf8JsonWriter(bytes, JsonOptions);
        Span<byte> row = stackalloc byte[8];
        json.WriteStartObject();
        foreach (var (key, values) in columns)
        {
            json.WriteStartObject(key);
            foreach (var value in values)
            {
                Utf8Formatter.TryFormat(value.Position, row, out var length);
                json.WritePropertyName(row[..length]);
                value.Write(json);
            }
            json.WriteEndObject();
        }
        json.WriteEndObject();
    }

    public static Dictionary<string, List<FieldValue>> ReadRare(ReadOnlySpan<byte> json)
    {
        Dictionary<string, List<FieldValue>> columns = [];
        var reader = new Utf8JsonReader(json);
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            columns[reader.GetString()!] = ReadValues(ref reader);
        return columns;
    }

    /// <summary>Reads the object of one key, which is the reader's next token.</summary>
    public static List<FieldValue> ReadValues(ref Utf8JsonReader reader)
    {
        List<FieldValue> values = new(1);
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var row = int.Parse(reader.ValueSpan, CultureInfo.InvariantCulture);
            reader.Read();
            values.Add(FieldValue.Read(ref reader, row));
        }
        return values;
    }

    /// <summary>Like <see cref="ReadValues"/>, but only counts the values by their <see cref="JsonTokenType"/>.</summary>
    /// <param name="marks">1 for each row that counts, or null for all.</param>
    public static void CountKinds(ref Utf8JsonReader reader, byte[]? marks, scoped Span<int> counts)
    {
        counts.Clear();
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var count = marks?[int.Parse(reader.ValueSpan, CultureInfo.InvariantCulture)] ?? 1;
            reader.Read();
            counts[(int)reader.TokenType] += count;
        }
    }
}
