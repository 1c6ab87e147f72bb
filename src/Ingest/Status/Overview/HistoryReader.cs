using Npgsql;
using Pipeline.Operations.Advisor;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Status.Overview;

/// <param name="StepS">The length of each step.</param>
/// <param name="Steps">Oldest first. The last one ends up to a minute and one snapshot interval ago.</param>
sealed record PipelineHistory(int StepS, IReadOnlyList<HistoryStep> Steps);

/// <summary>Rates and backlogs are null if no host stored a snapshot of the step.</summary>
/// <param name="At">The end of the step.</param>
/// <param name="PostgresPerS">The mean rate of events-postgres.</param>
/// <param name="InfluxdbPerS">The mean rate of events-influx.</param>
/// <param name="PostgresWaiting">The most events that waited for PostgreSQL.</param>
/// <param name="InfluxdbWaiting">The most events that waited for InfluxDB.</param>
/// <param name="Failures">Attempts of any consumer that failed.</param>
/// <param name="DeadLetters">Records that became dead letters.</param>
sealed record HistoryStep(
    DateTime At,
    double? PostgresPerS,
    double? InfluxdbPerS,
    long? PostgresWaiting,
    long? InfluxdbWaiting,
    long Failures,
    long DeadLetters
);

/// <summary>Reads the recent rates, backlogs and failures from the hosts' performance snapshots.</summary>
sealed class HistoryReader(NpgsqlDataSource database, AdvisorOptions options)
{
    /// <summary>
    /// The hosts take their snapshots at different moments. So each full minute is measured by the snapshots whose
    /// intervals contain it, which counts every process once, also across a restart. Without a processor's
    /// snapshot, the rate is 0 if events wait, and otherwise unknown.
    /// </summary>
    const string Sql = """
        WITH loads AS MATERIALIZED (
            SELECT s.at, t.seconds, (t.ingest ->> 'unstored_events')::bigint AS unstored, c.*
            FROM control.snapshots s,
                -- PostgreSQL can't parse some escapes, such as a NUL in a tenant's name.
                json_to_record(regexp_replace(s.snapshot::text, '\\u[0-9A-F]{4}', '\\u0020', 'gi')::json)
                    AS t (seconds float8, ingest json, consumers json)
            LEFT JOIN LATERAL json_to_recordset(t.consumers)
                AS c (consumer text, records bigint, failures bigint, lag bigint) ON true
            WHERE s.at > $1),
        minutes AS (
            SELECT minute,
                coalesce(sum(records / seconds) FILTER (WHERE consumer = 'events-postgres'),
                    max(0) FILTER (WHERE unstored > 0)) AS postgres_rate,
                sum(records / seconds) FILTER (WHERE consumer = 'events-influx') AS influx_rate,
                greatest(max(unstored), sum(lag) FILTER (WHERE consumer = 'events-postgres')) AS postgres_lag,
                sum(lag) FILTER (WHERE consumer = 'events-influx') AS influx_lag
            FROM loads, generate_series(
                date_bin('1 minute', at - seconds * interval '1 second', $1) + '1 minute', at, '1 minute') minute
            WHERE minute <= $2 GROUP BY 1),
        measured AS (
            SELECT date_bin($3, minute - interval '1 second', $1) AS starts,
                round(avg(postgres_rate)::numeric, 2)::float8 AS postgres_per_s,
                round(avg(influx_rate)::numeric, 2)::float8 AS influxdb_per_s,
                max(postgres_lag)::bigint AS postgres_waiting, max(influx_lag)::bigint AS influxdb_waiting
            FROM minutes GROUP BY 1),
        failed AS (
            SELECT date_bin($3, least(at, $2 - interval '1 second'), $1) AS starts, sum(failures)::bigint AS n
            FROM loads GROUP BY 1),
        dead AS (
            SELECT date_bin($3, least(failed_first, $2 - interval '1 second'), $1) AS starts, count(*) AS n
            FROM pipeline.dead_letters WHERE failed_first > $1 GROUP BY 1)
        SELECT least(starts + $3, $2) AS at, postgres_per_s, influxdb_per_s, postgres_waiting, influxdb_waiting,
            coalesce(failed.n, 0) AS failures, coalesce(dead.n, 0) AS dead_letters
        FROM generate_series($1, $2 - interval '1 second', $3) starts
        LEFT JOIN measured USING (starts) LEFT JOIN failed USING (starts) LEFT JOIN dead USING (starts)
        ORDER BY starts
        """;

    public async Task<PipelineHistory> ReadAsync(int hours, CancellationToken cancellationToken)
    {
        var step = TimeSpan.FromMinutes(hours <= 2 ? 1 : 15);
        var now = await database.Command("SELECT now()").SingleAsync<DateTime>(cancellationToken);
        // Some hosts haven't stored their snapshot of a later minute yet. Later failures count in the last step.
        var until = Floor(now - options.SnapshotInterval - TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(1));
        var steps = await database
            .Command(Sql, Floor(until.AddHours(-hours), step), until, step)
            .ToListAsync<HistoryStep>(cancellationToken);
        return new PipelineHistory((int)step.TotalSeconds, steps);
    }

    static DateTime Floor(DateTime time, TimeSpan step) => time.AddTicks(-(time.Ticks % step.Ticks));
}
