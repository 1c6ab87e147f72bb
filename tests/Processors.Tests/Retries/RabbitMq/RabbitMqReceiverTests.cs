using static Pipeline.Helpers.Samples.FailedRecords;

namespace Pipeline.Processors.Tests.Retries.RabbitMq;

public sealed class RabbitMqReceiverTests
{
    const string Consumer = "failing";

    [Fact]
    public async Task Each_queue_has_one_consumer_after_reconnects_and_none_after_shutdown()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        await using var relay = new RabbitRelay(new Uri(failures.Rabbit.Options.Uri));
        var (concurrent, maxConcurrent, done) = (0, 0, 0);
        var receiver = await failures.StartRetriesAsync(
            Consumer,
            async (_, cancellationToken) =>
            {
                maxConcurrent = Math.Max(maxConcurrent, Interlocked.Increment(ref concurrent));
                await Task.Delay(20, cancellationToken);
                Interlocked.Decrement(ref concurrent);
                Interlocked.Increment(ref done);
            },
            relay.Uri
        );
        string[] queues = [failures.Rabbit.Names.WorkQueue(Consumer), failures.Rabbit.Names.IsolationQueue(Consumer)];
        for (var cuts = 0; cuts <= 3; cuts++)
        {
            if (cuts > 0)
                relay.Cut();
            await Until.TrueAsync($"each queue has a consumer after {cuts} disconnects", TimeSpan.FromSeconds(60), () =>
                queues.All(q =>
                    failures.Work.States.TryGetValue(q, out var state) && state.Running && state.Restarts >= cuts
                )
            );
        }

        // A second consumer would be harmful on the isolation queue, because two records would run at once.
        await Task.WhenAll(
            Enumerable.Range(0, 40).Select(i => failures.Retries.IsolateAsync(Record(i), Rabbit.Cancellation))
        );
        await Until.TrueAsync("all were tried", TimeSpan.FromSeconds(60), () => done == 40);
        Assert.Equal(1, maxConcurrent);
        foreach (var queue in queues)
            await Until.TrueAsync(
                $"{queue} has one consumer",
                TimeSpan.FromSeconds(30),
                () => failures.Rabbit.ConsumersAsync(queue),
                n => n == 1
            );
        await failures.StopAsync(receiver);
        foreach (var queue in queues)
            await Until.TrueAsync(
                $"{queue} has no consumer",
                TimeSpan.FromSeconds(10),
                () => failures.Rabbit.ConsumersAsync(queue),
                n => n == 0
            );
    }
}
