namespace Pipeline.Hosting.Kafka;

/// <summary>
/// Converts a record's timestamp without throwing. On a CreateTime topic, a producer can set any number, such as a time
/// in microseconds, and Confluent.Kafka's own conversion then throws.
/// </summary>
static class RecordTime
{
    /// <summary>The year 9000, so that adding a duration can't overflow.</summary>
    const long MaxUnixMs = 221_845_392_000_000;

    public static DateTime FromUnixMs(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(unixMs, 0, MaxUnixMs)).UtcDateTime;
}
