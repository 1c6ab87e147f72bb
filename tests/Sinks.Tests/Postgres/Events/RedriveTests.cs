using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Operations.DeadLetters.Redrive;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Postgres.Events;

/// <summary>Tests how a redriven event updates its dead letter.</summary>
public sealed class RedriveTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    static RedriveHeader HeaderFor(long offset) =>
        new(Store.PartitionOf().TopicId, Store.PartitionOf().Partition, offset, Id((int)offset));

    static EventRow Stored(long offset, long redrivenFrom, Guid? id = null, string content = "1")
    {
        var row = Row(offset, id ?? Id((int)redrivenFrom), content);
        row.RedrivenFrom = HeaderFor(redrivenFrom);
        return row;
    }

    static DeadLetter Failed(long offset, long? redrivenFrom = null, FaultReason reason = FaultReason.MalformedJson) =>
        new()
        {
            Offset = offset,
            Tenant = "default",
            Fault = new EventFault(reason, "user_id"),
            Value = [(byte)offset],
            Headers = [],
            LoggedAtUs = Monday,
            RedrivenFrom = redrivenFrom is { } deadLetter ? HeaderFor(deadLetter) : null,
        };

    static EventBatch DeadLetterBatch(long from, params DeadLetter[] deadLetters)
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
    public async Task A_stored_redrive_closes_its_dead_letter_and_a_second_copy_changes_nothing()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(DeadLetterBatch(0, Failed(0), Failed(1)), Cancellation);
        await writer.WriteAsync(Batch(2, 3, Stored(2, redrivenFrom: 0)), Cancellation);
        var once = await DeadLettersAsync(store);
        Assert.Equal(["closed", "open"], once.Select(l => l.Split(' ')[2]));
        Assert.Equal(
            new BatchOutcome(0, 1, 0, 0, 0),
            await writer.WriteAsync(Batch(3, 4, Stored(3, redrivenFrom: 0)), Cancellation)
        );
        Assert.Equal(once, await DeadLettersAsync(store));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task A_redrive_that_fails_again_adds_an_attempt_and_no_second_row()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(DeadLetterBatch(0, Failed(0)), Cancellation);
        Assert.Equal(
            new BatchOutcome(0, 0, 1, 0, 0),
            await writer.WriteAsync(DeadLetterBatch(1, Failed(1, redrivenFrom: 0)), Cancellation)
        );
        Assert.Equal(
            [$"0 2 open malformed_json {Text(FaultReason.MalformedJson)} \\x00"],
            await DeadLettersAsync(store)
        );
        // A patch can fix one fault and reveal another.
        await writer.WriteAsync(DeadLetterBatch(2, Failed(2, redrivenFrom: 0, FaultReason.MissingField)), Cancellation);
        Assert.Equal(
            [$"0 3 open malformed_json missing_field: {Text(FaultReason.MissingField)} \\x00"],
            await DeadLettersAsync(store)
        );
        Assert.Equal(new Outcomes(0, 0, 3), await store.Database.OutcomesAsync());
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task A_redrive_in_the_same_batch_as_the_failed_record_finds_its_dead_letter()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        // The first two records conflict, so the second becomes a dead letter only after the ledger lookup.
        var batch = Batch(0, 5, Row(0), Row(1, Id(0), "other"), Stored(3, redrivenFrom: 1, Id(9)));
        batch.DeadLetters.AddRange([Failed(2, redrivenFrom: 1), Failed(4)]);
        await writer.WriteAsync(batch, Cancellation);
        Assert.Equal(["1 2 closed", "4 1 open"], (await DeadLettersAsync(store)).Select(FirstThree));
        await store.AssertConservedAsync();
    }

    /// <summary>
    /// If a dead letter is redriven twice with different patches, one event is stored. The other is a conflict that an
    /// operator should see.
    /// </summary>
    [Fact]
    public async Task A_redrive_that_fails_after_its_dead_letter_was_closed_gets_its_own_row()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(DeadLetterBatch(0, Failed(0)), Cancellation);
        await writer.WriteAsync(Batch(1, 2, Stored(1, redrivenFrom: 0)), Cancellation);
        await writer.WriteAsync(Batch(2, 3, Stored(2, redrivenFrom: 0, content: "other")), Cancellation);
        // A failure is also recorded if retention has deleted the original dead letter.
        await writer.WriteAsync(DeadLetterBatch(3, Failed(3, redrivenFrom: 77)), Cancellation);
        Assert.Equal(["0 1 closed", "2 1 open", "3 1 open"], (await DeadLettersAsync(store)).Select(FirstThree));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task A_discarded_dead_letter_stays_discarded_until_its_event_is_redriven()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(DeadLetterBatch(0, Failed(0), Failed(1), Failed(2)), Cancellation);
        var work = new DeadLetterBatches(store.Pool);
        var positions = new long[] { 0, 1, 2, 99 }
            .Select(o => new DeadLetterPosition(
                Store.PartitionOf().Consumer,
                Store.PartitionOf().TopicId,
                Store.PartitionOf().Partition,
                o
            ))
            .ToList();
        Assert.Equal(positions.Take(3).ToHashSet(), await work.DiscardAsync(positions, Cancellation));
        Assert.Empty(await work.DiscardAsync(positions, Cancellation));
        await writer.WriteAsync(Batch(3, 4, Stored(3, redrivenFrom: 0)), Cancellation);
        await writer.WriteAsync(DeadLetterBatch(4, Failed(4, redrivenFrom: 1)), Cancellation);
        Assert.Equal(["0 1 closed", "1 2 open", "2 1 discarded"], (await DeadLettersAsync(store)).Select(FirstThree));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task Other_consumers_update_and_close_only_their_own_dead_letters()
    {
        await using var store = await Store.MigratedAsync();
        var partition = Store.PartitionOf() with { Consumer = "events-influx" };
        using var writer = new DeadLetterWriter(store.Pool);
        await writer.WriteAsync(partition, [Failed(0), Failed(1)], Cancellation);
        await writer.WriteAsync(partition, [Failed(2, redrivenFrom: 0)], Cancellation);
        await writer.CloseRedrivenAsync("events-influx", [HeaderFor(1)], Cancellation);
        await writer.CloseRedrivenAsync("events-postgres", [HeaderFor(0)], Cancellation);
        Assert.Equal(["0 2 open", "1 1 closed"], (await DeadLettersAsync(store)).Select(FirstThree));
    }

    static string FirstThree(string row) => string.Join(' ', row.Split(' ')[..3]);
}
