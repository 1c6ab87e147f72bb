using Pipeline.Contracts.Events;
using Pipeline.Operations.DeadLetters;
using Pipeline.Operations.DeadLetters.Redrive;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Operations.Tests.DeadLetters.Redrive;

public sealed class DeadLetterBatchesTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    static DeadLetter DeadLetter(long offset, int bytes) =>
        new()
        {
            Offset = offset,
            Tenant = "default",
            Fault = new EventFault(FaultReason.MalformedJson),
            Value = new byte[bytes],
            Headers = [],
            LoggedAtUs = Monday,
            FailedFirst = DateTimeOffset.UnixEpoch.AddDays(offset),
        };

    [Fact]
    public async Task Batches_are_bounded_start_with_the_oldest_and_skip_later_failures()
    {
        await using var store = await Store.MigratedAsync();
        using var writer = new DeadLetterWriter(store.Pool);
        var partition = Store.PartitionOf() with { Consumer = "c" };
        // The third exceeds the byte limit, and the fourth and fifth don't fit into one batch.
        int[] sizes = [10, 10, 200_000, 60_000, 60_000, 10];
        await writer.WriteAsync(partition, [.. sizes.Select((bytes, i) => DeadLetter(i, bytes))], Cancellation);
        var source = new DeadLetterBatches(store.Pool);
        var (batches, after) = (new List<string>(), default(DeadLetterCursor));
        do
        {
            var batch = await source.NextAsync(new DeadLetterFilter(), 3, 100_000, after, Cancellation);
            batches.Add(string.Join(',', batch.DeadLetters.Select(l => $"{l.Offset}:{l.Value!.Length}")));
            if (after is null)
                // This record fails after the first batch was read.
                await writer.WriteAsync(
                    partition,
                    [
                        new DeadLetter
                        {
                            Offset = 99,
                            Tenant = "default",
                            Fault = new EventFault(FaultReason.MalformedJson),
                            Headers = [],
                            LoggedAtUs = Monday,
                        },
                    ],
                    Cancellation
                );
            after = batch.After(batch.DeadLetters.Count);
        } while (after is not null);
        Assert.Equal(["0:10,1:10", "2:200000", "3:60000", "4:60000,5:10"], batches);
    }
}
