using System.Text;
using Npgsql;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;

namespace Pipeline.DevTool.Tests;

/// <summary>
/// Uses the real PostgreSQL tables and a real topic. The tests write what the processors would have written.
/// </summary>
public sealed class ArrivalTests : IAsyncDisposable
{
    static readonly TimeSpan Short = TimeSpan.FromMilliseconds(500),
        Long = TimeSpan.FromMinutes(1);

    readonly string _id = $"a{Guid.NewGuid():N}"[..16];
    readonly List<string> _messages = [];
    TestDatabase _database = null!;
    TestTopic _topic = null!;

    [Fact]
    public async Task Wait_returns_when_every_partition_is_stored_to_its_end()
    {
        var arrival = await WithEventsAsync(5, 3);
        await StoredAsync(partition: 0, 5);
        await StoredAsync(partition: 1, 1);
        var waiting = arrival.Wait(new Patience(Long, TimeProvider.System), CancellationToken.None);
        await StoredAsync(partition: 1, 3);
        var result = await waiting;
        Assert.Null(result.Missing);
        Assert.Equal((8, 0, 0), (result.Balance!.Outcomes, result.Balance.Difference, result.InFlight));
    }

    [Fact]
    public async Task Wait_times_out_without_progress_and_reports_the_lag_of_each_partition()
    {
        var arrival = await WithEventsAsync(5, 3);
        await StoredAsync(partition: 0, 4);
        var result = await arrival.Wait(new Patience(Short, TimeProvider.System), CancellationToken.None);
        Assert.Equal("PostgreSQL has processed 4 events, and 4 are in flight", result.Missing);
        Assert.Equal(
            [
                "PostgreSQL is missing 1 events of partition 0: it has stored the events before offset 4, and the partition ends at offset 5",
                "PostgreSQL is missing 3 events of partition 1: it has stored nothing, and the partition ends at offset 3",
            ],
            result.Behind.Select(partition => partition.ToString())
        );
    }

    [Fact]
    public async Task Wait_reports_expected_events_that_have_not_reached_the_topic()
    {
        var arrival = await WithEventsAsync(5, 3, wanted: 9);
        await StoredAsync(partition: 0, 5);
        await StoredAsync(partition: 1, 3);
        var result = await arrival.Wait(new Patience(Short, TimeProvider.System), CancellationToken.None);
        Assert.Equal($"expected 9 events, but only 8 have arrived in topic {_id}", result.Missing);
    }

    [Fact]
    public async Task Wait_ignores_events_that_are_published_after_the_given_end_offsets()
    {
        await WithEventsAsync(5, 3);
        using var log = new LogEnds(TestServers.Kafka, _id);
        await using var books = Arguments.Parse(["--postgres", _database.Uri, "--topic", _id]).OpenBooks();
        var mine = new Arrival(books, log) { UpTo = log.Read(), Say = _messages.Add };
        await PublishAsync(partition: 0, 10);
        await StoredAsync(partition: 0, 7);
        await StoredAsync(partition: 1, 3);
        Assert.Null((await mine.Wait(new Patience(Short, TimeProvider.System), CancellationToken.None)).Missing);
    }

    [Fact]
    public async Task Without_tables_an_empty_topic_is_complete_and_published_events_are_in_flight()
    {
        var arrival = await WithEventsAsync(0, 0, hasTables: false);
        Assert.Null((await arrival.Wait(new Patience(Short, TimeProvider.System), CancellationToken.None)).Missing);
        await PublishAsync(partition: 1, 2);
        var result = await arrival.Wait(new Patience(Short, TimeProvider.System), CancellationToken.None);
        Assert.Equal(2, result.InFlight);
    }

    [Fact]
    public async Task A_stored_offset_beyond_the_end_of_the_partition_does_not_count_as_caught_up()
    {
        var arrival = await WithEventsAsync(5, 3);
        await StoredAsync(partition: 0, 9);
        await StoredAsync(partition: 1, 3);
        Assert.NotNull((await arrival.Wait(new Patience(Short, TimeProvider.System), CancellationToken.None)).Missing);
    }

    [Fact]
    public async Task Wait_names_PostgreSQL_when_it_is_unreachable()
    {
        await using var books = Arguments
            .Parse(["--postgres", $"postgres://nobody:x@127.0.0.1:{Ports.Free()}/none"])
            .OpenBooks();
        using var log = new LogEnds(TestServers.Kafka, "efficiency.events");
        var result = await new Arrival(books, log) { Say = _messages.Add }.Wait(
            new Patience(Short, TimeProvider.System),
            CancellationToken.None
        );
        Assert.Null(result.Balance);
        Assert.StartsWith("PostgreSQL: ", result.Missing, StringComparison.Ordinal);
    }

    readonly List<IDisposable> _logEnds = [];
    readonly List<IAsyncDisposable> _books = [];

    async Task<Arrival> WithEventsAsync(int first, int second, int wanted = 0, bool hasTables = true)
    {
        _database = await TestDatabase.CreateAsync(_id);
        _topic = await TestTopic.CreateAsync(_id, 2);
        await PublishAsync(0, first);
        await PublishAsync(1, second);
        if (hasTables)
        {
            await using var source = NpgsqlDataSource.Create(TestServers.PostgresSettings(_id));
            await new Migrations(source).ApplyAsync(CancellationToken.None);
        }
        var log = new LogEnds(TestServers.Kafka, _id);
        var books = Arguments.Parse(["--postgres", _database.Uri, "--topic", _id]).OpenBooks();
        _logEnds.Add(log);
        _books.Add(books);
        return new Arrival(books, log) { Wanted = wanted, Say = _messages.Add };
    }

    Task PublishAsync(int partition, int events) =>
        _topic.PublishAsync(
            Enumerable.Range(0, events).Select(i => new TopicRecord(null, Encoding.ASCII.GetBytes($"{i}"), partition))
        );

    /// <summary>Writes the rows that a processor leaves after storing the events before this offset.</summary>
    Task StoredAsync(int partition, long next) =>
        _database.RowsAsync(
            """
            WITH place AS (
                INSERT INTO rev_1.offsets (consumer, topic_id, partition, topic, first_offset, next_offset)
                VALUES ('events-postgres', 'log', $1, $2, 0, $3)
                ON CONFLICT (consumer, topic_id, partition) DO UPDATE SET next_offset = excluded.next_offset)
            INSERT INTO rev_1.outcomes (consumer, topic_id, partition, tenant, outcome, n)
            VALUES ('events-postgres', 'log', $1, 'default', 'stored', $3)
            ON CONFLICT (consumer, topic_id, partition, tenant, outcome) DO UPDATE SET n = excluded.n
            """,
            _ => 0,
            partition,
            _id,
            next
        );

    public async ValueTask DisposeAsync()
    {
        _logEnds.ForEach(log => log.Dispose());
        foreach (var books in _books)
            await books.DisposeAsync();
        if (_topic is not null)
            await _topic.DisposeAsync();
        if (_database is not null)
            await _database.DisposeAsync();
    }
}
