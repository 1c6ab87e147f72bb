namespace Pipeline.Contracts.Events;

/// <summary>Converts between times and microseconds since 1970, the precision of events and of PostgreSQL.</summary>
static class UnixTime
{
    public static long ToUnixUs(this DateTime utc) => (utc - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    public static long ToUnixUs(this DateTimeOffset time) => time.UtcDateTime.ToUnixUs();

    /// <returns>A time in UTC.</returns>
    public static DateTime FromUs(long us) => DateTime.UnixEpoch.AddTicks(us * TimeSpan.TicksPerMicrosecond);
}
