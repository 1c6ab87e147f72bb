using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.DeadLetters;

/// <summary>
/// The event consumer's dead letters are published to RabbitMQ, even if a processor or RabbitMQ crashes.
/// </summary>
[Release]
public sealed class OutboxTests
{
    const int DeadLetters = 1700;
    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData("BeforeConfirm")]
    [InlineData("AfterConfirm")]
    public async Task The_next_processor_publishes_every_dead_letter_in_order_after_a_kill_around_the_confirm(
        string point
    )
    {
        await using var queues = RabbitQueues.Create();
        await using var pipeline = await PipelineUnderTest.CreateAsync(3);
        await pipeline.Topic.PublishAsync(
            Enumerable.Range(0, DeadLetters).Select(i => new TopicRecord(null, "not json"u8.ToArray(), i % 3))
        );
        await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        var observerQueue = await queues.SubscribeToDeadLettersAsync();
        (string, string)[] settings = [.. queues.Settings, ("Pipeline__Processors__Roles", "failures")];

        var killed = pipeline.LaunchProcessors([.. settings, ("PIPELINE_ARMED", $"{point}:KILL:2")]);
        Assert.Equal(128 + HostProcess.SigKill, await killed.WaitForCompletionAsync());
        Assert.Equal(DeadLetters - 500, await UnpublishedAsync(pipeline));
        pipeline.LaunchProcessors(settings);
        await Until.DoneAsync("all dead letters are published", () => UnpublishedAsync(pipeline), n => n == 0);

        var published = await queues.TakeAllAsync(observerQueue);
        CurrentTest.Log($"{published.Count} messages for {DeadLetters} dead letters");
        Assert.InRange(published.Count, DeadLetters, DeadLetters + 500);
        var positions = published
            .Distinct()
            .Select(id => id.Split('/'))
            .Select(p => (p[1], int.Parse(p[^2], null), long.Parse(p[^1], null)))
            .ToList();
        Assert.Equal(DeadLetters, positions.Count);
        Assert.Equal(positions.OrderBy(p => p.Item2).ThenBy(p => p.Item3), positions);
        // The dead-letter queue's consumer recognizes them all as already stored.
        await Until.DoneAsync("the queue is empty", () => queues.CountAsync(queues.DeadLetters), n => n == 0);
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.dead_letters"));
    }

    [Fact]
    public async Task Events_are_consumed_while_RabbitMQ_is_down_and_dead_letters_are_published_later()
    {
        await using var rabbit = await OwnRabbit.StartAsync();
        await using var queues = RabbitQueues.Create(rabbit);
        await using var pipeline = await PipelineUnderTest.CreateAsync(3);
        await rabbit.KillAsync();
        var host = await pipeline.StartProcessorsAsync([
            .. queues.Settings,
            ("Pipeline__Processors__Roles", "events-postgres,failures"),
        ]);
        await pipeline.Topic.PublishAsync(
            Enumerable.Range(0, DeadLetters).Select(i => new TopicRecord(null, "not json"u8.ToArray(), i % 3))
        );
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(DeadLetters, await UnpublishedAsync(pipeline));
        await Until.TrueAsync("health reports that RabbitMQ is unreachable", Within, async () =>
            (await PipelineUnderTest.Http.GetStringIgnoringStatusAsync(new Uri(host.Url, "health"))).Contains(
                "RabbitMQ cannot be reached",
                StringComparison.Ordinal
            )
        );
        await rabbit.EnsureRunningAsync();
        await Until.DoneAsync("all dead letters are published", () => UnpublishedAsync(pipeline), n => n == 0);
        await Until.TrueAsync("the host is ready", Within, async () =>
            (await PipelineUnderTest.Http.GetAsync(new Uri(host.Url, "health/ready"))).IsSuccessStatusCode
        );
    }

    static Task<long> UnpublishedAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters WHERE published_at IS NULL");
}
