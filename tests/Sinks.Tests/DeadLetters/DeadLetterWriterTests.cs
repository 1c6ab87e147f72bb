using Pipeline.Contracts.Events;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.DeadLetters;

public sealed class DeadLetterWriterTests
{
    [Fact]
    public async Task Each_position_is_stored_once_and_listed_with_the_dead_letters_of_the_revision()
    {
        await using var store = await Store.MigratedAsync();
        var cancellationToken = TestContext.Current.CancellationToken;
        var deadLetters = new DeadLetterWriter(store.Pool);
        var partition = Store.PartitionOf() with { Consumer = "events-influx" };
        await deadLetters.WriteAsync(partition, [], cancellationToken);
        await deadLetters.WriteAsync(partition, [DeadLetter(1), DeadLetter(2)], cancellationToken);
        await deadLetters.WriteAsync(partition, [DeadLetter(2), DeadLetter(3)], cancellationToken);
        Assert.Equal(3, await store.CountAsync("control.dead_letters"));
        var owner = await store.AcquireWriterAsync();
        var batch = Batch(0, 1);
        batch.DeadLetters.Add(DeadLetter(0));
        await owner.WriteAsync(batch, cancellationToken);
        Assert.Equal(4, await store.CountAsync("pipeline.dead_letters"));
    }

    [Fact]
    public async Task Invalid_characters_in_a_message_do_not_prevent_the_write()
    {
        await using var store = await Store.MigratedAsync();
        var deadLetter = new DeadLetter
        {
            Offset = 1,
            Tenant = "default",
            Fault = new EventFault(FaultReason.InfluxRefused),
            Headers = [],
            LoggedAtUs = 0,
            Value = [0xFF],
            Message = "half \uD83D and nul \0.",
        };
        await new DeadLetterWriter(store.Pool).WriteAsync(
            Store.PartitionOf() with
            {
                Consumer = "events-influx",
            },
            [deadLetter],
            TestContext.Current.CancellationToken
        );
        Assert.Equal(
            ["half \uFFFD and nul ."],
            await store.Database.RowsAsync("SELECT message FROM control.dead_letters", r => r.GetString(0))
        );
    }
}
