using Npgsql;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.EventPath;

/// <summary>The expected contents of a pipeline: each of these events once, and an outcome for every offset.</summary>
/// <param name="Events">Valid events with distinct ids. They were sent without a <c>sent_at</c>, so their timestamps
/// are not corrected.</param>
/// <param name="Records">How many records were published, valid or not.</param>
public sealed record Expected(IReadOnlyCollection<RawEvent> Events, long Records)
{
    const string Sums =
        "sum(events)::bigint, sum(succeeded)::bigint, sum(durations)::bigint, sum(duration_us)::bigint, sum(duration_outliers)::bigint, min(first_at), max(last_at)";

    public long DeadLetters { get; init; }
    public long Absent { get; init; }
    public long Expired { get; init; }

    /// <summary>
    /// Waits until all records are stored and compares the tables. Also asserts that the conservation difference was 0
    /// at every poll.
    /// </summary>
    public async Task AssertStoredAsync(PipelineUnderTest pipeline, TimeSpan? within = null)
    {
        await pipeline.WaitUntilStoredAsync(within);
        await AssertEqualAsync(pipeline.Database);
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    async Task AssertEqualAsync(TestDatabase database)
    {
        Assert.Equal(
            new Outcomes(Events.Count, Records - Events.Count - DeadLetters, DeadLetters, Absent, Expired),
            await database.OutcomesAsync()
        );
        var passed = await database.ValueAsync<long>(
            "SELECT sum(next_offset - first_offset)::bigint FROM pipeline.offsets"
        );
        Assert.Equal(Records + Absent + Expired, passed);
        Assert.Equal(
            DeadLetters,
            await database.ValueAsync<long>(
                "SELECT count(*) FROM pipeline.dead_letters WHERE consumer = 'events-postgres'"
            )
        );
        await AssertIdsAsync(database);
        AssertSame(
            Activity.Of(Events),
            await ReadAsync(
                database,
                "user_id, project_id, bucket, event_type, tool, annotation_type",
                r => new ActivityKey(
                    r.GetString(0),
                    r.GetString(1),
                    r.GetDateTime(2),
                    r.GetInt16(3),
                    r.GetString(4),
                    r.GetString(5)
                ),
                6
            )
        );
        AssertSame(
            Activity.ByUserAndProject(Events),
            await ReadAsync(database, "user_id, project_id", r => (r.GetString(0), r.GetString(1)), 2)
        );
    }

    /// <summary>
    /// Compares the ids here instead of joining the tables. If PostgreSQL analyzed them before the first commit, it
    /// expects one row in each, and plans a join that takes quadratic time.
    /// </summary>
    async Task AssertIdsAsync(TestDatabase database)
    {
        var (ledger, rows) = (await ReadIdsAsync("event_ledger"), await ReadIdsAsync("events"));
        Assert.Equal(Events.Count, ledger.Count);
        Assert.Equal(Events.Count, rows.Count);
        Assert.Empty(ledger.Except(rows));
        var named = Events.Where(e => e.Id is not null).Select(e => Guid.Parse(e.Id!));
        Assert.Empty(named.Except(rows.Select(row => row.Id)));

        Task<List<(string Tenant, Guid Id)>> ReadIdsAsync(string table) =>
            database.RowsAsync($"SELECT tenant, event_id FROM pipeline.{table}", r => (r.GetString(0), r.GetGuid(1)));
    }

    static async Task<Dictionary<TKey, ActivitySums>> ReadAsync<TKey>(
        TestDatabase database,
        string key,
        Func<NpgsqlDataReader, TKey> readKey,
        int at
    )
        where TKey : notnull =>
        (
            await database.RowsAsync($"SELECT {key}, {Sums} FROM pipeline.activity GROUP BY {key}", r =>
                (
                    Key: readKey(r),
                    Sums: new ActivitySums(
                        r.GetInt64(at),
                        r.GetInt64(at + 1),
                        r.GetInt64(at + 2),
                        r.GetInt64(at + 3),
                        r.GetInt64(at + 4),
                        r.GetDateTime(at + 5),
                        r.GetDateTime(at + 6)
                    )
                )
            )
        ).ToDictionary(r => r.Key, r => r.Sums);

    static void AssertSame<TKey>(Dictionary<TKey, ActivitySums> expected, Dictionary<TKey, ActivitySums> stored)
        where TKey : notnull
    {
        var different = expected
            .Keys.Union(stored.Keys)
            .Where(k => !Equals(expected.GetValueOrDefault(k), stored.GetValueOrDefault(k)))
            .Select(k => $"{k}: expected {expected.GetValueOrDefault(k)}, stored {stored.GetValueOrDefault(k)}")
            .Take(5)
            .ToList();
        Assert.True(different.Count == 0, string.Join('\n', different));
    }
}
