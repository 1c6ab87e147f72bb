using Pipeline.Operations.Advisor.Rules;
using Pipeline.Operations.Advisor.Tuning;
using Row = (System.DateTime At, string Json);

namespace Pipeline.Operations.Advisor.Snapshots;

/// <summary>Everything that advice for one moment is based on.</summary>
/// <param name="LastHour">Newest first.</param>
/// <param name="LastWeek">The last hour, and a random sample of the week before it.</param>
sealed record SnapshotHistory(DateTime At, IReadOnlyList<Snapshot> LastHour, IReadOnlyList<Snapshot> LastWeek)
{
    /// <summary>The newest snapshot of each process that hasn't missed its next one.</summary>
    public List<Snapshot> Current =>
        [.. LastHour.DistinctBy(s => s.Process).Where(s => (At - s.At).TotalSeconds <= s.Seconds * 1.5 + 5)];

    /// <summary>During an upgrade or a rollback, this is the version of the process that started last.</summary>
    public string? Version => LastHour.MaxBy(s => s.At.AddSeconds(-s.UptimeS))?.Version;
}

/// <summary>Reads and writes snapshots, tuning steps and the baseline, by PostgreSQL's clock.</summary>
sealed class SnapshotStore(NpgsqlDataSource database, AdvisorOptions options)
{
    /// <summary>Each call deletes a bounded number of rows, and skips those that another process is deleting.</summary>
    const string Save = """
        WITH old_snapshots AS (
            DELETE FROM control.snapshots WHERE ctid = ANY (ARRAY(
                SELECT ctid FROM control.snapshots WHERE at < now() - $6
                ORDER BY at LIMIT 1000 FOR UPDATE SKIP LOCKED))),
        old_steps AS (DELETE FROM control.tuning_steps WHERE at < now() - $6 AND $5::text IS NOT NULL),
        step AS (INSERT INTO control.tuning_steps SELECT now() - $1, $3, $5::text::json WHERE $5::text IS NOT NULL)
        INSERT INTO control.snapshots VALUES (now() - $1, $2, $3, $4::text::json)
        """;

    const string LastHour = """
        SELECT at, snapshot::text FROM control.snapshots WHERE at <= $1 AND at > $1 - interval '1 hour'
        ORDER BY at DESC LIMIT 6000
        """;

    /// <summary>The hash makes the sample even and repeatable. The subquery reads only the index.</summary>
    const string SampleOfWeek = """
        SELECT at, snapshot::text FROM control.snapshots WHERE (at, version, process) IN (
            SELECT at, version, process FROM control.snapshots
            WHERE at <= $1 AND at > $1 - interval '7 days' AND version = coalesce($2::text, version)
            ORDER BY hashfloat8(date_part('epoch', at)) LIMIT 1000)
        """;

    const string OtherVersion = """
        SELECT at, version FROM control.snapshots WHERE at <= $1 AND at > $1 - interval '30 days' AND version <> $2
        ORDER BY at DESC LIMIT 1
        """;

    const string SaveBaseline = """
        INSERT INTO control.baseline VALUES (true, $1, $2::text::json)
        ON CONFLICT (id) DO UPDATE SET saved_at = excluded.saved_at, costs = excluded.costs
        """;

    const string Steps = """
        SELECT at, step::text FROM control.tuning_steps WHERE at <= $1 AND at > $1 - $2 ORDER BY at DESC LIMIT 20
        """;

    /// <param name="age">How long ago the snapshot was taken.</param>
    public Task SaveAsync(Snapshot snapshot, TuningStep? step, TimeSpan age, CancellationToken cancellationToken) =>
        database
            .Command(
                Save,
                age,
                snapshot.Version,
                snapshot.Process,
                JsonSerializer.Serialize(snapshot, Snapshot.Json),
                step is null ? null : JsonSerializer.Serialize(step, Snapshot.Json),
                options.KeepFor
            )
            .RunAsync(cancellationToken);

    /// <param name="at">Null for now.</param>
    public async Task<SnapshotHistory> ReadAsync(DateTime? at, CancellationToken cancellationToken)
    {
        var time = at ?? await database.Command("SELECT now()").SingleAsync<DateTime>(cancellationToken);
        var hour = await ListAsync(database.Command(LastHour, time), cancellationToken);
        var week = await ListAsync(database.Command(SampleOfWeek, time, null), cancellationToken);
        return new SnapshotHistory(time, hour, [.. hour.UnionBy(week, s => (s.At, s.Process))]);
    }

    /// <returns>A sample of the last week of the version that ran before, if it ran in the last 30 days.</returns>
    public async Task<List<Snapshot>> ReadPreviousVersionAsync(
        string version,
        DateTime at,
        CancellationToken cancellationToken
    ) =>
        await database.Command(OtherVersion, at, version).ToListAsync<(DateTime, string)>(cancellationToken)
            is [var (lastAt, previous)]
            ? await ListAsync(database.Command(SampleOfWeek, lastAt, previous), cancellationToken)
            : [];

    public async Task<List<TuningStep>> ReadStepsAsync(DateTime at, CancellationToken cancellationToken)
    {
        var rows = await database.Command(Steps, at, options.KeepFor).ToListAsync<Row>(cancellationToken);
        return rows.ConvertAll(row => Parse<TuningStep>(row.Json) with { At = row.At });
    }

    public async Task<Baseline?> ReadBaselineAsync(CancellationToken cancellationToken) =>
        await database.Command("SELECT saved_at, costs::text FROM control.baseline").ToListAsync<Row>(cancellationToken)
            is [var row]
            ? new Baseline(row.At, Parse<List<Cost>>(row.Json))
            : null;

    public Task SaveAsync(Baseline baseline, CancellationToken cancellationToken) =>
        database
            .Command(SaveBaseline, baseline.SavedAt, JsonSerializer.Serialize(baseline.Costs, Snapshot.Json))
            .RunAsync(cancellationToken);

    public async Task<bool> DeleteBaselineAsync(CancellationToken cancellationToken) =>
        await database.Command("DELETE FROM control.baseline").RunAsync(cancellationToken) > 0;

    static async Task<List<Snapshot>> ListAsync(NpgsqlCommand command, CancellationToken cancellationToken) =>
        (await command.ToListAsync<Row>(cancellationToken)).ConvertAll(r => Parse<Snapshot>(r.Json) with { At = r.At });

    static T Parse<T>(string json) => JsonSerializer.Deserialize<T>(json, Snapshot.Json)!;
}
