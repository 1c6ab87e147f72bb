using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Operations.DeadLetters.Redrive;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Postgres.Events;

/// <summary>What the event of a dead letter does to it when it comes back.</summary>
public sealed class RedriveTests
{
    static readonly CancellationToken Stop = TestContext.Current.CancellationToken;

    static RedriveHeader Of(long offset) => new(Store.Log().TopicId, Store.Log().Partition, offset, Id((int)offset));

    static EventRow Stored(long offset, long was, Guid? id = null, string content = "1")
    {
        var row = Row(offset, id ?? Id((int)was), content);
        row.RedrivenFrom = Of(was);
        return row;
    }

    static DeadLetter Failed(long offset, long? was = null, FaultReason reason = FaultReason.MalformedJson) =>
        new()
        {
            Offset = offset,
            Tenant = "default",
            Fault = new EventFault(reason, "user_id"),
            Value = [(byte)offset],
            Headers = [],
            LoggedAtUs = Monday,
            RedrivenFrom = was is { } deadLetter ? Of(deadLetter) : null,
        };

    static EventBatch Dead(long from, params DeadLetter[] deadLetters)
    {
        var batch = Batch(from, from + deadLetters.Length);
        batch.DeadLetters.AddRange(deadLetters);
        return batch;
    }

    /// <returns>Offset, attempts, whether it is open, its reason and message, and its bytes.</returns>
    static Task<List<string>> DeadLettersAsync(Store store) =>
        store.Database.RowsAsync(
            """
            SELECT concat_ws(' ', "offset", attempts, CASE WHEN closed_at IS NULL THEN 'open' WHEN discarded THEN 'discarded' ELSE 'closed' END, reason, message, value) FROM pipeline.dead_letters ORDER BY "offset"
            """,
            r => r.GetString(0)
        );

    static string Text(FaultReason reason) => new EventFault(reason, "user_id").Detail;

    [Fact]
    public async Task Stored_it_closes_its_dead_letter_and_a_second_copy_changes_nothing()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.OwnerAsync();
        await writer.WriteAsync(Dead(0, Failed(0), Failed(1)), Stop);
        await writer.WriteAsync(Batch(2, 3, Stored(2, was: 0)), Stop);
        var once = await DeadLettersAsync(store);
        Assert.Equal(["closed", "open"], once.Select(l => l.Split(' ')[2]));
        Assert.Equal(new BatchOutcome(0, 1, 0, 0, 0), await writer.WriteAsync(Batch(3, 4, Stored(3, was: 0)), Stop));
        Assert.Equal(once, await DeadLettersAsync(store));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task Failing_again_it_adds_an_attempt_and_no_second_row()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.OwnerAsync();
        await writer.WriteAsync(Dead(0, Failed(0)), Stop);
        Assert.Equal(new BatchOutcome(0, 0, 1, 0, 0), await writer.WriteAsync(Dead(1, Failed(1, was: 0)), Stop));
        Assert.Equal(
            [$"0 2 open malformed_json {Text(FaultReason.MalformedJson)} \\x00"],
            await DeadLettersAsync(store)
        );
        // A patch may have cured one fault and brought out another.
        await writer.WriteAsync(Dead(2, Failed(2, was: 0, FaultReason.MissingField)), Stop);
        Assert.Equal(
            [$"0 3 open malformed_json missing_field: {Text(FaultReason.MissingField)} \\x00"],
            await DeadLettersAsync(store)
        );
        Assert.Equal(new Outcomes(0, 0, 3), await store.Database.OutcomesAsync());
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task Read_in_one_batch_with_the_record_that_failed_it_finds_its_dead_letter()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.OwnerAsync();
        // The first two are in conflict: the second becomes a dead letter when the ledger was asked.
        var batch = Batch(0, 5, Row(0), Row(1, Id(0), "other"), Stored(3, was: 1, Id(9)));
        batch.DeadLetters.AddRange([Failed(2, was: 1), Failed(4)]);
        await writer.WriteAsync(batch, Stop);
        Assert.Equal(["1 2 closed", "4 1 open"], (await DeadLettersAsync(store)).Select(FirstThree));
        await store.AssertConservedAsync();
    }

    /// <summary>
    /// Redriven twice with different patches, one event is stored and the other is a conflict that somebody should see.
    /// </summary>
    [Fact]
    public async Task What_fails_after_its_dead_letter_was_settled_has_a_row_of_its_own()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.OwnerAsync();
        await writer.WriteAsync(Dead(0, Failed(0)), Stop);
        await writer.WriteAsync(Batch(1, 2, Stored(1, was: 0)), Stop);
        await writer.WriteAsync(Batch(2, 3, Stored(2, was: 0, content: "other")), Stop);
        // Nor is anything lost where retention took the dead letter.
        await writer.WriteAsync(Dead(3, Failed(3, was: 77)), Stop);
        Assert.Equal(["0 1 closed", "2 1 open", "3 1 open"], (await DeadLettersAsync(store)).Select(FirstThree));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task A_discarded_one_stays_closed_until_its_event_comes_back()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.OwnerAsync();
        await writer.WriteAsync(Dead(0, Failed(0), Failed(1), Failed(2)), Stop);
        var work = new DeadLetterBatches(store.Pool);
        var places = new long[] { 0, 1, 2, 99 }
            .Select(o => new DeadLetterPosition(Store.Log().Consumer, Store.Log().TopicId, Store.Log().Partition, o))
            .ToList();
        Assert.Equal(places.Take(3).ToHashSet(), await work.DiscardAsync(places, Stop));
        Assert.Empty(await work.DiscardAsync(places, Stop));
        await writer.WriteAsync(Batch(3, 4, Stored(3, was: 0)), Stop);
        await writer.WriteAsync(Dead(4, Failed(4, was: 1)), Stop);
        Assert.Equal(["0 1 closed", "1 2 open", "2 1 discarded"], (await DeadLettersAsync(store)).Select(FirstThree));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task Other_consumers_settle_theirs()
    {
        await using var store = await Store.MigratedAsync();
        var log = Store.Log() with { Consumer = "events-influx" };
        using var writer = new DeadLetterWriter(store.Pool);
        await writer.WriteAsync(log, [Failed(0), Failed(1)], Stop);
        await writer.WriteAsync(log, [Failed(2, was: 0)], Stop);
        await writer.CloseRedrivenAsync("events-influx", [Of(1)], Stop);
        await writer.CloseRedrivenAsync("events-postgres", [Of(0)], Stop);
        Assert.Equal(["0 2 open", "1 1 closed"], (await DeadLettersAsync(store)).Select(FirstThree));
    }

    static string FirstThree(string row) => string.Join(' ', row.Split(' ')[..3]);
}
