using static Pipeline.Helpers.Samples.FailedRecords;

namespace Pipeline.Processors.Tests.Retries.RabbitMq;

public sealed class RabbitMqReceiverTests
{
    const string Consumer = "failing";

    [Fact]
    public async Task After_lost_connections_one_consumer_receives_from_each_queue_and_after_the_stop_none()
    {
        await using var failures = await FailuresUnderTest.StartAsync(Consumer);
        await using var relay = new RabbitRelay(new Uri(failures.Rabbit.Options.Uri));
        var (atATime, most, done) = (0, 0, 0);
        var receiver = await failures.StartRetriesAsync(
            Consumer,
            async (_, stop) =>
            {
                most = Math.Max(most, Interlocked.Increment(ref atATime));
                await Task.Delay(20, stop);
                Interlocked.Decrement(ref atATime);
                Interlocked.Increment(ref done);
            },
            relay.Uri
        );
        string[] queues = [failures.Rabbit.Names.WorkQueue(Consumer), failures.Rabbit.Names.IsolationQueue(Consumer)];
        for (var cuts = 0; cuts <= 3; cuts++)
        {
            if (cuts > 0)
                relay.Cut();
            await Until.TrueAsync($"each queue is received from after {cuts} cuts", TimeSpan.FromSeconds(60), () =>
                queues.All(q =>
                    failures.Work.States.TryGetValue(q, out var state) && state.Running && state.Restarts >= cuts
                )
            );
        }

        // What is tried alone is where a second consumer does harm: each of them takes one.
        await Task.WhenAll(Enumerable.Range(0, 40).Select(i => failures.Retries.IsolateAsync(Record(i), Rabbit.Stop)));
        await Until.TrueAsync("all were tried", TimeSpan.FromSeconds(60), () => done == 40);
        Assert.Equal(1, most);
        foreach (var queue in queues)
            await Until.TrueAsync(
                $"one receives from {queue}",
                TimeSpan.FromSeconds(30),
                () => failures.Rabbit.ConsumersAsync(queue),
                n => n == 1
            );
        await failures.StopAsync(receiver);
        foreach (var queue in queues)
            await Until.TrueAsync(
                $"nobody receives from {queue}",
                TimeSpan.FromSeconds(10),
                () => failures.Rabbit.ConsumersAsync(queue),
                n => n == 0
            );
    }
}
