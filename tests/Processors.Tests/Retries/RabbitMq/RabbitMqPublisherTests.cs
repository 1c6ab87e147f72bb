using System.Diagnostics;
using Pipeline.Processors.Retries.RabbitMq;
using RabbitMQ.Client;
using static Pipeline.Helpers.Samples.FailedRecords;

namespace Pipeline.Processors.Tests.Retries.RabbitMq;

public sealed class RabbitMqPublisherTests
{
    [Fact]
    public async Task A_batch_of_messages_arrives_complete_and_in_order()
    {
        await using var rabbit = await Rabbit.StartAsync();
        var publisher = rabbit.Publisher();
        const int count = 2000;
        await publisher.PublishAsync(
            [
                .. Enumerable
                    .Range(0, count)
                    .Select(i => FailureMessage.Write(Record(i), rabbit.Names.DeadLetters, isDeadLetter: true)),
            ],
            Rabbit.Cancellation
        );
        await rabbit.WaitForCountAsync(rabbit.Names.DeadLetters, count);
        for (var i = 0; i < 20; i++)
            Assert.EndsWith(
                $"/{i}",
                (await rabbit.TakeAsync(rabbit.Names.DeadLetters)).BasicProperties.MessageId,
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task An_unroutable_message_fails_and_the_next_publish_recreates_its_queue_or_exchange()
    {
        await using var rabbit = await Rabbit.StartAsync();
        var publisher = rabbit.Publisher();
        var deadLetter = FailureMessage.Write(Record(), rabbit.Names.DeadLetters, isDeadLetter: true);
        await publisher.PublishAsync([deadLetter], Rabbit.Cancellation);
        await rabbit.DoAsync(c => c.QueueDeleteAsync(rabbit.Names.DeadLetters, cancellationToken: Rabbit.Cancellation));
        await Assert.ThrowsAsync<MessageReturnedException>(() =>
            publisher.PublishAsync([deadLetter], Rabbit.Cancellation)
        );
        await publisher.PublishAsync([deadLetter], Rabbit.Cancellation);
        await rabbit.WaitForCountAsync(rabbit.Names.DeadLetters, 1);

        await rabbit.DoAsync(c =>
            c.ExchangeDeleteAsync(rabbit.Names.DeadLetters, cancellationToken: Rabbit.Cancellation)
        );
        await Assert.ThrowsAsync<RabbitMqUnavailableException>(() =>
            publisher.PublishAsync([deadLetter], Rabbit.Cancellation)
        );
        await publisher.PublishAsync([deadLetter], Rabbit.Cancellation);
        await rabbit.WaitForCountAsync(rabbit.Names.DeadLetters, 2);
    }

    [Fact]
    public async Task An_unconfirmed_publish_times_out_and_the_next_one_uses_a_new_connection()
    {
        await using var rabbit = await Rabbit.StartAsync();
        await using var relay = new RabbitRelay(new Uri(rabbit.Options.Uri));
        var options = new RabbitMqOptions
        {
            Uri = relay.Uri,
            Prefix = rabbit.Options.Prefix,
            RetryDelays = rabbit.Options.RetryDelays,
            PublishTimeout = TimeSpan.FromSeconds(30),
        };
        var publisher = rabbit.Publisher(new RabbitMqConnector(options, TimeProvider.System));
        var deadLetter = FailureMessage.Write(Record(), rabbit.Names.DeadLetters, isDeadLetter: true);
        await publisher.PublishAsync([deadLetter], Rabbit.Cancellation);
        var usual = options.PublishTimeout;
        options.PublishTimeout = TimeSpan.FromSeconds(1);
        relay.Hold();
        var clock = Stopwatch.StartNew();
        var timeout = await Assert.ThrowsAsync<RabbitMqUnavailableException>(() =>
            publisher.PublishAsync([deadLetter, deadLetter], Rabbit.Cancellation)
        );
        Assert.True(clock.Elapsed.TotalSeconds >= 0.9, "failed before the timeout");
        Assert.IsType<TimeoutException>(timeout.InnerException);
        Assert.Contains(" 1 s", timeout.Message, StringComparison.Ordinal);
        relay.Resume();
        options.PublishTimeout = usual;
        // The server responds again, but a ping still fails because of the recent publish timeout. A successful publish
        // clears that.
        await Assert.ThrowsAsync<RabbitMqUnavailableException>(() => publisher.PingAsync(Rabbit.Cancellation));
        await publisher.PublishAsync([deadLetter], Rabbit.Cancellation);
        await publisher.PingAsync(Rabbit.Cancellation);
    }

    [Fact]
    public async Task A_ping_without_a_response_reports_RabbitMQ_as_unavailable()
    {
        await using var rabbit = await Rabbit.StartAsync();
        await using var relay = new RabbitRelay(new Uri(rabbit.Options.Uri));
        var options = new RabbitMqOptions
        {
            Uri = relay.Uri,
            Prefix = rabbit.Options.Prefix,
            RetryDelays = rabbit.Options.RetryDelays,
            PublishTimeout = TimeSpan.FromSeconds(30),
        };
        var publisher = rabbit.Publisher(new RabbitMqConnector(options, TimeProvider.System));
        await publisher.PingAsync(Rabbit.Cancellation);
        var usual = options.PublishTimeout;
        options.PublishTimeout = TimeSpan.FromSeconds(1);
        relay.Hold();
        await Assert.ThrowsAsync<RabbitMqUnavailableException>(() => publisher.PingAsync(Rabbit.Cancellation));
        relay.Resume();
        options.PublishTimeout = usual;
        relay.Cut();
        await Until.TrueAsync("RabbitMQ responds again", TimeSpan.FromSeconds(20), async () =>
        {
            try
            {
                await publisher.PingAsync(Rabbit.Cancellation);
                return true;
            }
            catch (RabbitMqUnavailableException)
            {
                return false;
            }
        });
    }

    [Fact]
    [Release]
    public async Task Missed_heartbeats_close_connections_without_crashing_the_process()
    {
        await using var rabbit = await Rabbit.StartAsync();
        await using var relay = new RabbitRelay(new Uri(rabbit.Options.Uri));
        var options = new RabbitMqOptions
        {
            Uri = relay.Uri,
            Prefix = rabbit.Options.Prefix,
            RetryDelays = rabbit.Options.RetryDelays,
            PublishTimeout = TimeSpan.FromSeconds(30),
        };
        var connector = new RabbitMqConnector(options, TimeProvider.System);
        var connections = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(i => connector.OpenAsync($"silent {i}", Rabbit.Cancellation))
        );
        foreach (var connection in connections)
            _ = await connection.CreateChannelAsync(cancellationToken: Rabbit.Cancellation);
        relay.Hold();
        // The connections are idle, so only missed heartbeats can close them.
        await Until.TrueAsync("every connection is closed", TimeSpan.FromSeconds(90), () =>
            connections.All(c => !c.IsOpen)
        );
        relay.Resume();
        await rabbit
            .Publisher(connector)
            .PublishAsync(
                [FailureMessage.Write(Record(), rabbit.Names.DeadLetters, isDeadLetter: true)],
                Rabbit.Cancellation
            );
        await rabbit.WaitForCountAsync(rabbit.Names.DeadLetters, 1);
        foreach (var connection in connections)
            connector.Drop(connection);
    }

    [Fact]
    public async Task An_unreachable_server_is_reported_as_unavailable()
    {
        await using var rabbit = await Rabbit.StartAsync();
        var unreachable = new RabbitMqOptions { Uri = "amqp://127.0.0.1:1", PublishTimeout = TimeSpan.FromSeconds(1) };
        var publisher = rabbit.Publisher(new RabbitMqConnector(unreachable, TimeProvider.System));
        await Assert.ThrowsAsync<RabbitMqUnavailableException>(() =>
            publisher.PublishAsync([FailureMessage.Write(Record(), "", isDeadLetter: true)], Rabbit.Cancellation)
        );
        await Assert.ThrowsAsync<RabbitMqUnavailableException>(() => publisher.PingAsync(Rabbit.Cancellation));
    }
}
