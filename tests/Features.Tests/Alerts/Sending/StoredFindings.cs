using System.Text.Json;
using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Support;

namespace Pipeline.Features.Tests.Alerts.Sending;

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

    /// <summary>Stores a firing group of a schedule that stays active for an hour.</summary>
    public static Task AddFiringAsync(
        this TestDatabase database,
        string project,
        string? user = null,
        string tenant = "default",
        string schedule = "unusual"
    ) =>
        database.RowsAsync(
            """
            WITH schedule AS (
                INSERT INTO control.schedules (tenant, name, digest, is_stored, is_personal, is_urgent, algorithm, metric, state, seen_at)
                VALUES ($1, $2, '', false, false, false, 'own', 'errors', 3, now() + interval '1 hour') ON CONFLICT DO NOTHING)
            INSERT INTO control.schedule_groups (tenant, schedule, position, project_id, user_id, state, reason, alert, alert_since, chart)
            VALUES ($1, $2, (SELECT count(*) FROM control.schedule_groups), $3, nullif($4, ''), 3, '', 'errors in ' || $3, now(), '{"Times": ["2026-03-25T23:00:00Z"]}')
            """,
            _ => 0,
            tenant,
            schedule,
            project,
            user ?? ""
        );
}
