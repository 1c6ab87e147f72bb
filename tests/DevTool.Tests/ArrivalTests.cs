using System.Text;
using Npgsql;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;

namespace Pipeline.DevTool.Tests;

/// <summary>On PostgreSQL's real tables and a real topic; the test writes what processors would have written.</summary>
public sealed class ArrivalTests : IAsyncDisposable
{
    static readonly TimeSpan Short = TimeSpan.FromMilliseconds(500),
        Long = TimeSpan.FromMinutes(1);

    readonly string _id = $"a{Guid.NewGuid():N}"[..16];
    readonly List<string> _said = [];
    TestDatabase _database = null!;
    TestTopic _topic = null!;

    [Fact]
    public async Task It_waits_until_every_partition_is_stored_to_its_end()
    {
        var arrival = await WithEventsAsync(5, 3);
        await StoredAsync(partition: 0, 5);
        await StoredAsync(partition: 1, 1);
        var waiting = arrival.Wait(new Patience(Long, TimeProvider.System), CancellationToken.None);
        await StoredAsync(partition: 1, 3);
        var seen = await waiting;
        Assert.Null(seen.Missing);
        Assert.Equal((8, 0, 0), (seen.Balance!.Outcomes, seen.Balance.Difference, seen.InFlight));
    }

    [Fact]
    public async Task When_nothing_moves_it_gives_up_and_names_what_each_partition_lacks()
    {
        var arrival = await WithEventsAsync(5, 3);
        await StoredAsync(partition: 0, 4);
        var seen = await arrival.Wait(new Patience(Short, TimeProvider.System), CancellationToken.None);
        Assert.Equal("PostgreSQL has processed 4 events, and 4 are in flight", seen.Missing);
        Assert.Equal(
            [
                "PostgreSQL is missing 1 events of partition 0: it has stored the events before offset 4, and the partition ends at offset 5",
                "PostgreSQL is missing 3 events of partition 1: it has stored nothing, and the partition ends at offset 3",
            ],
            seen.Behind.Select(partition => partition.ToString())
        );
    }

    [Fact]
    public async Task Events_that_are_expected_may_still_be_on_their_way_into_the_topic()
    {
        var arrival = await WithEventsAsync(5, 3, wanted: 9);
        await StoredAsync(partition: 0, 5);
        await StoredAsync(partition: 1, 3);
        var seen = await arrival.Wait(new Patience(Short, TimeProvider.System), CancellationToken.None);
        Assert.Equal($"expected 9 events, but only 8 have arrived in topic {_id}", seen.Missing);
    }

    [Fact]
    public async Task Whoever_writes_on_does_not_hold_up_those_who_wait_for_their_own_events()
    {
        await WithEventsAsync(5, 3);
        using var log = new LogEnds(TestServers.Kafka, _id);
        await using var books = Arguments.Parse(["--postgres", _database.Uri, "--topic", _id]).OpenBooks();
        var mine = new Arrival(books, log) { UpTo = log.Read(), Say = _said.Add };
        await PublishAsync(partition: 0, 10);
        await StoredAsync(partition: 0, 7);
        await StoredAsync(partition: 1, 3);
        Assert.Null((await mine.Wait(new Patience(Short, TimeProvider.System), CancellationToken.None)).Missing);
    }

    [Fact]
    public async Task Before_there_are_tables_an_empty_topic_lacks_nothing_and_another_one_everything()
    {
        var arrival = await WithEventsAsync(0, 0, hasTables: false);
        Assert.Null((await arrival.Wait(new Patience(Short, TimeProvider.System), CancellationToken.None)).Missing);
        await PublishAsync(partition: 1, 2);
        var seen = await arrival.Wait(new Patience(Short, TimeProvider.System), CancellationToken.None);
        Assert.Equal(2, seen.InFlight);
    }

    [Fact]
    public async Task A_place_beyond_the_end_is_one_in_a_log_that_is_gone()
    {
        var arrival = await WithEventsAsync(5, 3);
        await StoredAsync(partition: 0, 9);
        await StoredAsync(partition: 1, 3);
        Assert.NotNull((await arrival.Wait(new Patience(Short, TimeProvider.System), CancellationToken.None)).Missing);
    }

    [Fact]
    public async Task A_server_that_does_not_answer_is_named()
    {
        await using var books = Arguments
            .Parse(["--postgres", $"postgres://nobody:x@127.0.0.1:{Ports.Free()}/none"])
            .OpenBooks();
        using var log = new LogEnds(TestServers.Kafka, "efficiency.events");
        var seen = await new Arrival(books, log) { Say = _said.Add }.Wait(
            new Patience(Short, TimeProvider.System),
            CancellationToken.None
        );
        Assert.Null(seen.Balance);
        Assert.StartsWith("PostgreSQL: ", seen.Missing, StringComparison.Ordinal);
    }

    readonly List<IDisposable> _logs = [];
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
        _logs.Add(log);
        _books.Add(books);
        return new Arrival(books, log) { Wanted = wanted, Say = _said.Add };
    }

    Task PublishAsync(int partition, int events) =>
        _topic.PublishAsync(
            Enumerable.Range(0, events).Select(i => new TopicRecord(null, Encoding.ASCII.GetBytes($"{i}"), partition))
        );

    /// <summary>As a processor leaves the partition when it has stored what is before this offset.</summary>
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
        _logs.ForEach(log => log.Dispose());
        foreach (var books in _books)
            await books.DisposeAsync();
        if (_topic is not null)
            await _topic.DisposeAsync();
        if (_database is not null)
            await _database.DisposeAsync();
    }
}
