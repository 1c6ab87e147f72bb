using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text.Encodings.Web;

namespace Pipeline.Sinks.EventBlocks;

/// <summary>The formats of the columns <c>places</c> and <c>rare</c> of <c>event_blocks</c>.</summary>
static class BlockFormat
{
    const int PlaceBytes = 20;

    static readonly JsonWriterOptions JsonOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        SkipValidation = true,
    };

    /// <summary>
    /// Writes all receipt times, then all offsets, then all log ids, in little-endian order. Like values that are close
    /// together compress better. The times of occurrence are an array, because SQL reads them.
    /// </summary>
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

    public static EventPlace ReadPlace(long[] times, ReadOnlySpan<byte> places, int row) =>
        new(
            times[row],
            BinaryPrimitives.ReadInt64LittleEndian(places[(8 * row)..]),
            BinaryPrimitives.ReadInt32LittleEndian(places[((16 * times.Length) + (4 * row))..]),
            BinaryPrimitives.ReadInt64LittleEndian(places[(8 * (times.Length + row))..])
        );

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
