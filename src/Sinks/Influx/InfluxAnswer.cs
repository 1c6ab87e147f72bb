using System.Text;
using System.Text.Json;

namespace Pipeline.Sinks.Influx;

/// <summary>
/// Parses InfluxDB's JSON responses. An unexpected response counts as a transient failure, because it may come from a
/// proxy in front of InfluxDB.
/// </summary>
static class InfluxAnswer
{
    /// <exception cref="InfluxUnavailableException">
    /// The response can't be parsed, or <paramref name="read"/> found an error in it.
    /// </exception>
    public static T Read<T>(ReadOnlyMemory<byte> answer, Func<JsonElement, T> read)
    {
        try
        {
            using var json = JsonDocument.Parse(answer);
            return read(json.RootElement);
        }
        catch (Exception e)
            when (e
                    is JsonException
                        or InvalidOperationException
                        or KeyNotFoundException
                        or FormatException
                        or ArgumentException
                        or IndexOutOfRangeException
            )
        {
            throw Unreadable(answer.Span, e);
        }
    }

    public static InfluxUnavailableException Unreadable(ReadOnlySpan<byte> answer, Exception? why = null) =>
        new($"InfluxDB's response cannot be read: {InfluxConnection.Start(Encoding.UTF8.GetString(answer))}", why);
}
