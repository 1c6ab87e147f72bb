using System.Globalization;
using System.Text.Json;
using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Advisor.Alerts;

/// <summary>Stores what the alerts are derived from.</summary>
static class StoredFindings
{
    /// <summary>
    /// Stores a snapshot that reports InfluxDB as unavailable and a Kafka disk as full. It stays current for an hour.
    /// </summary>
    public static Task AddTroubleAsync(this TestDatabase database, string process = "a:1", int minutesAgo = 1)
    {
        var snapshot = new Snapshot(
            process,
            "1",
            "engine",
            Seconds: 3600,
            UptimeS: 36_000,
            new Resources(1, 2, null, 1000, 0.1, 0),
            new Dictionary<string, double?> { ["influxdb"] = null },
            [],
            [
                new Reserve(Reserve.DiskBytes, "kafka", "b1 /data", Left: 0),
                new(Reserve.DiskBytes, "rabbitmq", Left: 1e9),
            ]
        );
        return database.RowsAsync(
            "INSERT INTO control.snapshots VALUES (now() - $1, '1', $2, $3::json)",
            _ => 0,
            TimeSpan.FromMinutes(minutesAgo),
            snapshot.Process,
            JsonSerializer.Serialize(snapshot, Snapshot.Json)
        );
    }

    /// <summary>A completed run over 10 buckets, or over <paramref name="users"/>.</summary>
    public static Task AddRunAsync(
        this TestDatabase database,
        string project,
        int[] anomalies,
        string? user = null,
        int hoursAgo = 0,
        int bucketDays = 1,
        string algorithm = "anomaly_detection",
        string[]? users = null
    )
    {
        var due = TimeProvider.System.GetUtcNow().AddHours(-hoursAgo);
        var rows = Enumerable
            .Range(-10, 10)
            .Select(i => due.AddDays(i * bucketDays).AddHours(-4).ToString("u", CultureInfo.InvariantCulture));
        return database.RowsAsync(
            """
            WITH task AS (
                INSERT INTO control.tasks
                    (tenant, request_id, digest, algorithm, priority, state, states, entered, submitted_at, result, metadata)
                VALUES ('default', gen_random_uuid(), '', $1, 3, 7, '{7}', ARRAY[now()], now(), $2::json, $3::json)
                RETURNING tenant, request_id, digest)
            INSERT INTO control.scheduled_runs (tenant, request_id, digest, schedule, due_at, project_id, user_id)
            SELECT *, 'unusual', $4, $5, nullif($6, '') FROM task
            """,
            _ => 0,
            algorithm,
            JsonSerializer.Serialize<object>(
                algorithm == "anomalies" ? new { indexes = anomalies } : new { anomalies }
            ),
            JsonSerializer.Serialize<object>(users is null ? new { rows } : new { users }),
            due,
            project,
            user ?? ""
        );
    }
}
