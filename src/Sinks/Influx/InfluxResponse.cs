namespace Pipeline.Sinks.Influx;

/// <summary>
/// Parses InfluxDB's JSON responses. An unexpected response counts as a transient failure, because it may come from a
/// proxy in front of InfluxDB.
/// </summary>
static class InfluxResponse
{
    /// <exception cref="InfluxUnavailableException">
    /// The response can't be parsed, or <paramref name="read"/> found an error in it.
    /// </exception>
    public static T Read<T>(ReadOnlyMemory<byte> response, Func<JsonElement, T> read)
    {
        try
        {
            using var json = JsonDocument.Parse(response);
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
            throw CreateParseException(response.Span, e);
        }
    }

    public static InfluxUnavailableException CreateParseException(
        ReadOnlySpan<byte> response,
        Exception? inner = null
    ) =>
        new(
            $"InfluxDB's response cannot be read: {InfluxConnection.Truncate(Encoding.UTF8.GetString(response))}",
            inner
        );
}
