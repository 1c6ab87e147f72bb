using Pipeline.Operations.Erasure;
using Pipeline.Operations.Retention;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Retention;

/// <summary>Which records of a managed topic are due, with the default period.</summary>
public sealed class ManagedTopicsTests : IAsyncLifetime
{
    Store _store = null!;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _store = await Store.MigratedAsync();
        await _store.ExecuteAsync(
            """
            INSERT INTO rev_1.offsets (consumer, topic_id, partition, topic, first_offset, next_offset)
            VALUES ('events-postgres', 'id', 0, 'events', 0, 100), ('events-postgres', 'other', 0, 'foreign', 0, 5)
            """
        );
        Assert.Empty(await DueAsync());
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Records_are_due_seven_days_after_they_were_stored()
    {
        await PassAsync(days: 6);
        await _store.ExecuteAsync("UPDATE rev_1.offsets SET next_offset = 300");
        Assert.Empty(await DueAsync());
        await PassAsync(days: 2);
        Assert.Equal([(100, null)], await DueAsync());
        await PassAsync(days: 6);
        Assert.Equal([(300, null)], await DueAsync());
        Assert.Equal(1, await _store.CountAsync("control.stored_marks"));
    }

    [Fact]
    public async Task A_backlog_stays_for_the_whole_period_after_a_long_outage()
    {
        await PassAsync(days: 40);
        await _store.ExecuteAsync("UPDATE rev_1.offsets SET next_offset = 900");
        Assert.Equal([(100, null)], await DueAsync());
        await PassAsync(days: 6);
        Assert.Equal([(100, null)], await DueAsync());
    }

    [Fact]
    public async Task Nothing_beyond_the_stored_offset_is_due()
    {
        await PassAsync(days: 8);
        await _store.ExecuteAsync("UPDATE rev_1.offsets SET next_offset = 40");
        Assert.Equal([(40, null)], await DueAsync());
    }

    [Fact]
    public async Task Marks_from_before_Kafka_lost_records_do_not_cover_the_reused_offsets()
    {
        await PassAsync(days: 8);
        await _store.ExecuteAsync("INSERT INTO control.partition_heads VALUES ('id', 0, 1, 80)");
        Assert.Empty(await DueAsync());
        await _store.ExecuteAsync(
            "UPDATE rev_1.offsets SET topic_id = 'id~1', next_offset = 120 WHERE topic_id = 'id'"
        );
        Assert.Empty(await DueAsync());
        await PassAsync(days: 8);
        Assert.Equal([(120, null)], await DueAsync());
    }

    [Fact]
    public async Task InfluxDB_holds_records_until_it_has_read_them_or_is_given_up()
    {
        var erasures = new ErasureRequests(_store.Pool);
        await PassAsync(days: 8);
        await erasures.RegisterAsync(ErasureRequests.InfluxDb, isEraser: true, Cancellation);
        Assert.Equal([(100, 0)], await DueAsync());
        await _store.ExecuteAsync("INSERT INTO control.places VALUES ('group', 'id', 0, 'events', 70, now())");
        await _store.ExecuteAsync("UPDATE control.erasing_stores SET seen_at = now() - interval '30 days'");
        Assert.Equal([(100, 70)], await DueAsync());

        await erasures.GiveUpAsync(ErasureRequests.InfluxDb, TimeSpan.FromDays(1), "not configured", Cancellation);
        Assert.Equal([(100, null)], await DueAsync());
        await erasures.RegisterAsync(ErasureRequests.InfluxDb, isEraser: true, Cancellation);
        Assert.Equal([(100, 70)], await DueAsync());
    }

    Task PassAsync(int days) =>
        _store.ExecuteAsync($"UPDATE control.stored_marks SET marked_at = marked_at - interval '{days} days'");

    async Task<List<(long Offset, long? InfluxOffset)>> DueAsync()
    {
        var topics = new ManagedTopics(_store.Pool, new RetentionOptions(), TimeProvider.System);
        return (await topics.MarkAndFindDueAsync("id", "group", Cancellation)).ConvertAll(d =>
            (d.Offset, d.InfluxOffset)
        );
    }
}
