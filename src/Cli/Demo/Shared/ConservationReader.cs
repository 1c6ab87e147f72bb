using System.Runtime.CompilerServices;
using Npgsql;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>The offsets and outcome counts of one consumer and topic, from a single PostgreSQL snapshot.</summary>
/// <param name="Difference">The sum of the partitions' absolute differences, so that errors can't cancel out.</param>
sealed record ConservationSnapshot(
    long ConsumedOffsets,
    long Outcomes,
    long Difference,
    long LedgerEntries,
    long Rows,
    Dictionary<int, long> NextOffsets,
    List<(string Outcome, long N)> ByOutcome
)
{
    /// <summary>The result if the processors haven't created the tables yet.</summary>
    public static ConservationSnapshot Empty { get; } = new(0, 0, 0, 0, 0, [], []);

    /// <summary>Formats the outcome counts, for example "5948 stored, 85 duplicates".</summary>
    /// <param name="since">An earlier snapshot whose counts are subtracted.</param>
    public string FormatOutcomes(ConservationSnapshot? since = null) =>
        string.Join(
            ", ",
            from row in ByOutcome
            let n = row.N - (since?.CountOf(row.Outcome) ?? 0)
            where n > 0
            let label = row.Outcome switch
            {
                "duplicate" => "duplicates",
                "dead_lettered" => "dead letters",
                var other => other,
            }
            select $"{n} {label}"
        );

    public long CountOf(string outcome) => ByOutcome.Where(row => row.Outcome == outcome).Sum(row => row.N);
}

/// <summary>Reads the counts for the conservation check: each consumed offset must have exactly one outcome.</summary>
sealed class ConservationReader(
    string connectionString,
    string topic = Topics.EfficiencyEvents,
    string consumer = ConservationReader.EventsPostgres
) : IAsyncDisposable
{
    public const string EventsPostgres = "events-postgres";

    readonly NpgsqlDataSource _source = NpgsqlDataSource.Create(connectionString);

    public string Topic => topic;

    public string Consumer => consumer;

    public async Task<ConservationSnapshot> ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await ReadTablesAsync(cancellationToken);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            return ConservationSnapshot.Empty;
        }
    }

    async Task<ConservationSnapshot> ReadTablesAsync(CancellationToken cancellationToken)
    {
        await using var connection = await _source.OpenConnectionAsync(cancellationToken);
        await using var snapshot = await connection.BeginTransactionAsync(
            System.Data.IsolationLevel.RepeatableRead,
            cancellationToken
        );
        long consumed = 0,
            outcomes = 0,
            difference = 0;
        var next = new Dictionary<int, long>();
        const string conservation = """
            SELECT partition::int, first_offset::bigint, next_offset::bigint, outcomes::bigint, difference::bigint
            FROM pipeline.conservation WHERE consumer = $1 AND topic = $2 ORDER BY closed_at NULLS LAST
            """;
        await foreach (var row in QueryAsync(connection, conservation, cancellationToken, Consumer, Topic))
        {
            // A recreated topic also has a closed row. The open row sorts last, so its offset wins.
            next[row.GetInt32(0)] = row.GetInt64(2);
            consumed += row.GetInt64(2) - row.GetInt64(1);
            outcomes += row.GetInt64(3);
            difference += Math.Abs(row.GetInt64(4));
        }
        var byOutcome = new List<(string, long)>();
        const string sums = """
            SELECT outcome::text, sum(n)::bigint
            FROM pipeline.outcomes JOIN pipeline.offsets USING (consumer, topic_id, partition)
            WHERE consumer = $1 AND topic = $2 GROUP BY outcome ORDER BY 2 DESC, 1
            """;
        await foreach (var row in QueryAsync(connection, sums, cancellationToken, Consumer, Topic))
            byOutcome.Add((row.GetString(0), row.GetInt64(1)));
        var ledger = await CountAsync(connection, "SELECT count(*) FROM pipeline.event_ledger", cancellationToken);
        var rows = await CountAsync(connection, "SELECT count(*) FROM pipeline.events", cancellationToken);
        return new ConservationSnapshot(consumed, outcomes, difference, ledger, rows, next, byOutcome);
    }

    /// <summary>Counts the dead letters by reason, most frequent first.</summary>
    public async Task<List<(string Reason, long N)>> CountDeadLettersAsync(CancellationToken cancellationToken)
    {
        await using var connection = await _source.OpenConnectionAsync(cancellationToken);
        var reasons = new List<(string, long)>();
        const string counts = """
            SELECT reason, count(*) FROM pipeline.dead_letters WHERE topic = $1 GROUP BY reason ORDER BY 2 DESC, 1
            """;
        await foreach (var row in QueryAsync(connection, counts, cancellationToken, Topic))
            reasons.Add((row.GetString(0), row.GetInt64(1)));
        return reasons;
    }

    /// <summary>Counts the stored labels and custom events, which have no point in InfluxDB.</summary>
    public async Task<long> CountEventsWithoutPointsAsync(CancellationToken cancellationToken)
    {
        await using var connection = await _source.OpenConnectionAsync(cancellationToken);
        var revision = await ReadLiveRevisionAsync(connection, cancellationToken);
        var count = $"""
            SELECT coalesce(sum(events), 0) + (SELECT count(*) FROM pipeline.labels)
            FROM {revision}.event_blocks WHERE event_type = {EventType.Custom:D}
            """;
        return await CountAsync(connection, count, cancellationToken);
    }

    /// <summary>Counts the offsets and days that the task metrics don't include yet.</summary>
    public async Task<long> CountTaskBacklogAsync(CancellationToken cancellationToken)
    {
        await using var connection = await _source.OpenConnectionAsync(cancellationToken);
        var revision = await ReadLiveRevisionAsync(connection, cancellationToken);
        var backlog = $"""
            SELECT coalesce(sum(o.next_offset - coalesce(f.next_offset, o.first_offset)), 0)::bigint
                + (SELECT count(*) FROM {revision}.changed_task_days)
            FROM {revision}.offsets o LEFT JOIN {revision}.followed_logs f USING (log_id)
            """;
        return await CountAsync(connection, backlog, cancellationToken);
    }

    static async IAsyncEnumerable<NpgsqlDataReader> QueryAsync(
        NpgsqlConnection connection,
        string sql,
        [EnumeratorCancellation] CancellationToken cancellationToken,
        params string[] values
    )
    {
        await using var command = new NpgsqlCommand(sql, connection);
        foreach (var value in values)
            command.Parameters.Add(new NpgsqlParameter { Value = value });
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            yield return reader;
    }

    static async Task<string> ReadLiveRevisionAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var live = new NpgsqlCommand("SELECT revision FROM control.live", connection);
        return (string)(await live.ExecuteScalarAsync(cancellationToken))!;
    }

    static async Task<long> CountAsync(NpgsqlConnection connection, string sql, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return (long)(await command.ExecuteScalarAsync(cancellationToken))!;
    }

    public ValueTask DisposeAsync() => _source.DisposeAsync();
}
