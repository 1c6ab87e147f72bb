using Pipeline.Processors.Retries.RabbitMq;
using RabbitMQ.Client;

namespace Pipeline.Processors.Tests.Retries.RabbitMq;

public sealed class RabbitMqTopologyTests
{
    [Fact]
    public async Task Declaring_the_topology_is_idempotent_and_a_new_delay_adds_a_queue()
    {
        await using var rabbit = await Rabbit.StartAsync("one", "two");
        await rabbit.DeclareAsync();
        await rabbit.DeclareAsync();
        rabbit.Options.RetryDelays = [.. rabbit.Options.RetryDelays, TimeSpan.FromSeconds(2)];
        await rabbit.DeclareAsync();
        await rabbit.WaitForCountAsync(rabbit.Names.RetryQueue(TimeSpan.FromSeconds(2)), 0);
        Assert.EndsWith(
            "pipeline.retry.2000",
            rabbit.Names.RetryQueue(TimeSpan.FromSeconds(2)),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("classic")]
    [InlineData("strategy")]
    [InlineData("limit")]
    [InlineData("ttl")]
    [InlineData("target")]
    [InlineData("overflow")]
    public async Task A_queue_with_different_arguments_is_reported_and_left_unchanged(string difference)
    {
        await using var rabbit = await Rabbit.StartAsync("one");
        var name = rabbit.Names.RetryQueue(rabbit.Options.Delays[0]);
        var arguments = new Dictionary<string, object?>
        {
            ["x-queue-type"] = "quorum",
            ["x-dead-letter-exchange"] = rabbit.Names.WorkExchange,
            ["x-dead-letter-strategy"] = "at-least-once",
            ["x-overflow"] = "reject-publish",
            ["x-delivery-limit"] = rabbit.Options.DeliveryLimit,
            ["x-message-ttl"] = 100L,
        };
        switch (difference)
        {
            case "classic":
                arguments = new() { ["x-queue-type"] = "classic" };
                break;
            case "strategy":
                arguments.Remove("x-dead-letter-strategy");
                break;
            case "limit":
                arguments["x-delivery-limit"] = 3;
                break;
            case "ttl":
                arguments["x-message-ttl"] = 101L;
                break;
            case "target":
                arguments["x-dead-letter-exchange"] = "elsewhere";
                break;
            default:
                arguments.Remove("x-overflow");
                break;
        }
        await rabbit.DoAsync(c =>
            c.QueueDeclareAsync(
                name,
                durable: true,
                exclusive: false,
                autoDelete: false,
                arguments,
                cancellationToken: Rabbit.Cancellation
            )
        );
        await rabbit.DoAsync(c => c.BasicPublishAsync("", name, new byte[1], Rabbit.Cancellation).AsTask());

        var mismatch = await Assert.ThrowsAsync<TopologyMismatchException>(rabbit.DeclareAsync);
        foreach (
            var word in (string[])
                ["queue " + name, "delete_queue", "Nothing was changed", "current", "x-queue-type=quorum"]
        )
            Assert.Contains(word, mismatch.Message, StringComparison.Ordinal);
        TestContext.Current.TestOutputHelper?.WriteLine(mismatch.Message);
        await Assert.ThrowsAsync<TopologyMismatchException>(() => rabbit.Publisher().PingAsync(Rabbit.Cancellation));
        if (difference == "classic")
            await rabbit.WaitForCountAsync(name, 1);
    }

    [Fact]
    public async Task An_exchange_of_a_different_type_is_reported()
    {
        await using var rabbit = await Rabbit.StartAsync();
        await rabbit.DoAsync(c =>
            c.ExchangeDeclareAsync(
                rabbit.Names.DeadLetters,
                ExchangeType.Fanout,
                durable: true,
                cancellationToken: Rabbit.Cancellation
            )
        );
        var mismatch = await Assert.ThrowsAsync<TopologyMismatchException>(rabbit.DeclareAsync);
        Assert.Contains("exchange " + rabbit.Names.DeadLetters, mismatch.Message, StringComparison.Ordinal);
    }
}
