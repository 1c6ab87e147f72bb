using System.Runtime.InteropServices;
using Pipeline.Sinks.Postgres.Events.Rows;

namespace Pipeline.Sinks.Postgres.Events.Outcomes;

/// <summary>Counts a batch's new events by the UTC day on which Kafka logged them, and gives those days new stamps.</summary>
static class LoggedDays
{
    static readonly RowLayout Layout = new(
        "logged_days",
        "tenant text, midnight timestamptz, log_id integer, events bigint, first_offset bigint, last_offset bigint"
    );

    static readonly string Sql = $"""
        INSERT INTO logged_days (tenant, day, log_id, events, first_offset, last_offset)
        SELECT tenant, (midnight AT TIME ZONE 'UTC')::date, log_id, events, first_offset, last_offset FROM ({Layout.SelectSql}) AS b
        ON CONFLICT (tenant, day, log_id) DO UPDATE
        SET events = logged_days.events + excluded.events, last_offset = excluded.last_offset, stamp = excluded.stamp
        """;

    /// <returns>Null if there are no rows.</returns>
    public static NpgsqlBatchCommand? Upsert(RowBuffer buffer, List<EventRow> rows)
    {
        Dictionary<(string Tenant, DateTime Day, int LogId), (long Events, long First, long Last)> days = [];
        foreach (var row in rows)
        {
            var key = (row.Tenant, UnixTime.FromUs(row.LoggedAtUs).Date, row.LogId);
            ref var day = ref CollectionsMarshal.GetValueRefOrAddDefault(days, key, out var exists);
            day = (
                day.Events + 1,
                exists ? Math.Min(day.First, row.Offset) : row.Offset,
                Math.Max(day.Last, row.Offset)
            );
        }
        return days.Count == 0 ? null : buffer.ToCommand(Sql, Layout, days, static (buffer, day) =>
            {
                buffer.WriteText(day.Key.Tenant);
                buffer.WriteTimestamp(day.Key.Day.ToUnixUs());
                buffer.WriteInt(day.Key.LogId);
                buffer.WriteBigInt(day.Value.Events);
                buffer.WriteBigInt(day.Value.First);
                buffer.WriteBigInt(day.Value.Last);
            });
    }
}
