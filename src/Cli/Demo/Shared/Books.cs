using System.Runtime.CompilerServices;
using Npgsql;
using Pipeline.Contracts;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>The offsets and outcome counts of one consumer and topic, from a single PostgreSQL snapshot.</summary>
/// <param name="Difference">The sum of the partitions' absolute differences, so that errors can't cancel out.</param>
sealed record Balance(
    long Advanced,
    long Outcomes,
    long Difference,
    long Ledger,
    long Rows,
    Dictionary<int, long> NextOffsets,
    List<(string Outcome, long N)> ByOutcome
)
{
    /// <summary>The result if the processors haven't created the tables yet.</summary>
    public static Balance Nothing { get; } = new(0, 0, 0, 0, 0, [], []);

    /// <summary>Formats the outcome counts, for example "5948 stored, 85 duplicates".</summary>
    /// <param name="since">An earlier snapshot whose counts are subtracted.</param>
    public string InWords(Balance? since = null) =>
        string.Join(
            ", ",
            from row in ByOutcome
            let n = row.N - (since?.Of(row.Outcome) ?? 0)
            where n > 0
            let word = row.Outcome switch
            {
                "duplicate" => "duplicates",
                "dead_lettered" => "dead letters",
                var other => other,
            }
            select $"{n} {word}"
        );

    public long Of(string outcome) => ByOutcome.Where(row => row.Outcome == outcome).Sum(row => row.N);
}

/// <summary>
/// Reads the counts for the conservation check, which verifies that every consumed offset has exactly one outcome.
/// </summary>
sealed class Books(
    string connectionString,
    string topic = Topics.EfficiencyEvents,
    string consumer = Books.EventsPostgres
) : IAsyncDisposable
{
    public const string EventsPostgres = "events-postgres";

    readonly NpgsqlDataSource source = NpgsqlDataSource.Create(connectionString);

    public string Topic => topic;

    public string Consumer => consumer;

    public async Task<Balance> Read(CancellationToken stop)
    {
        try
        {
            return await ReadTables(stop);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            return Balance.Nothing;
        }
    }

    async Task<Balance> ReadTables(CancellationToken stop)
    {
        await using var connection = await source.OpenConnectionAsync(stop);
        await using var snapshot = await connection.BeginTransactionAsync(
            System.Data.IsolationLevel.RepeatableRead,
            stop
        );
        long advanced = 0,
            outcomes = 0,
            difference = 0;
        var next = new Dictionary<int, long>();
        const string conservation = """
            SELECT partition::int, first_offset::bigint, next_offset::bigint, outcomes::bigint, difference::bigint
            FROM pipeline.conservation WHERE consumer = $1 AND topic = $2 ORDER BY closed_at NULLS LAST
            """;
        await foreach (var row in Query(connection, conservation, stop, Consumer, Topic))
        {
            // A recreated topic also has a closed row. The open row sorts last, so its offset is the one that is kept.
            next[row.GetInt32(0)] = row.GetInt64(2);
            advanced += row.GetInt64(2) - row.GetInt64(1);
            outcomes += row.GetInt64(3);
            difference += Math.Abs(row.GetInt64(4));
        }
        var byOutcome = new List<(string, long)>();
        const string sums = """
            SELECT outcome::text, sum(n)::bigint
            FROM pipeline.outcomes JOIN pipeline.offsets USING (consumer, topic_id, partition)
            WHERE consumer = $1 AND topic = $2 GROUP BY outcome ORDER BY 2 DESC, 1
            """;
        await foreach (var row in Query(connection, sums, stop, Consumer, Topic))
            byOutcome.Add((row.GetString(0), row.GetInt64(1)));
        var ledger = await Count(connection, "SELECT count(*) FROM pipeline.event_ledger", stop);
        var rows = await Count(connection, "SELECT count(*) FROM pipeline.events", stop);
        return new Balance(advanced, outcomes, difference, ledger, rows, next, byOutcome);
    }

    /// <summary>Counts the dead letters by reason, most frequent first.</summary>
    public async Task<List<(string Reason, long N)>> DeadLetters(CancellationToken stop)
    {
        await using var connection = await source.OpenConnectionAsync(stop);
        var reasons = new List<(string, long)>();
        const string counts = """
            SELECT reason, count(*) FROM pipeline.dead_letters WHERE topic = $1 GROUP BY reason ORDER BY 2 DESC, 1
            """;
        await foreach (var row in Query(connection, counts, stop, Topic))
            reasons.Add((row.GetString(0), row.GetInt64(1)));
        return reasons;
    }

    /// <summary>Counts the labels, which are stored events that have no point in InfluxDB.</summary>
    public async Task<long> CountLabels(CancellationToken cancellationToken)
    {
        await using var connection = await source.OpenConnectionAsync(cancellationToken);
        return await Count(connection, "SELECT count(*) FROM pipeline.labels", cancellationToken);
    }

    /// <summary>Counts the offsets and days that the task metrics don't include yet.</summary>
    public async Task<long> CountTaskBacklog(CancellationToken cancellationToken)
    {
        await using var connection = await source.OpenConnectionAsync(cancellationToken);
        await using var live = new NpgsqlCommand("SELECT revision FROM control.live", connection);
        var revision = await live.ExecuteScalarAsync(cancellationToken);
        var backlog = $"""
            SELECT coalesce(sum(o.next_offset - coalesce(f.next_offset, o.first_offset)), 0)::bigint
                + (SELECT count(*) FROM {revision}.changed_task_days)
            FROM {revision}.offsets o LEFT JOIN {revision}.followed_logs f USING (log_id)
            """;
        return await Count(connection, backlog, cancellationToken);
    }

    static async IAsyncEnumerable<NpgsqlDataReader> Query(
        NpgsqlConnection connection,
        string sql,
        [EnumeratorCancellation] CancellationToken stop,
        params string[] values
    )
    {
        await using var command = new NpgsqlCommand(sql, connection);
        foreach (var value in values)
            command.Parameters.Add(new NpgsqlParameter { Value = value });
        await using var reader = await command.ExecuteReaderAsync(stop);
        while (await reader.ReadAsync(stop))
            yield return reader;
    }

    static async Task<long> Count(NpgsqlConnection connection, string sql, CancellationToken stop)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return (long)(await command.ExecuteScalarAsync(stop))!;
    }

    public ValueTask DisposeAsync() => source.DisposeAsync();
}
