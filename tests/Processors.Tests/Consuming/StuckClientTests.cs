using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Analysis.Replays;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Operations.Doctor;
using Pipeline.Processors.AnalysisJobs.Adapters;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Consuming;

/// <summary>A stuck client here is one that was created with the address of a server that never responds.</summary>
public sealed class StuckClientTests : IAsyncLifetime
{
    static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    readonly TcpProxy _silent = new("127.0.0.1", Ports.Free());
    readonly AdminClientConfig _admin = new() { AllowAutoCreateTopics = false };
    TestTopic _topic = null!;
    ServiceProvider _services = null!;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    string SilentServer => $"127.0.0.1:{_silent.Port}";

    ClientWatchdog Watchdog => _services.GetRequiredService<ClientWatchdog>();

    public async ValueTask InitializeAsync()
    {
        _silent.Pause();
        _topic = await TestTopic.CreateAsync($"stuck-{Guid.NewGuid():N}", 1);
        await _topic.PublishAsync([new TopicRecord(null, "first"u8.ToArray())]);
        _admin.BootstrapServers = _topic.Servers;
        var services = new ServiceCollection().AddLogging().AddMetrics().AddSingleton(TimeProvider.System);
        services.AddSingleton(_admin).AddKafkaWatchdog(_ => [_topic.Name]);
        _services = services.BuildServiceProvider();
    }

    public async ValueTask DisposeAsync()
    {
        await _services.DisposeAsync();
        await _topic.DisposeAsync();
        await _silent.DisposeAsync();
    }

    [Fact]
    public async Task A_stuck_producer_is_replaced_and_still_reports_every_record()
    {
        var config = TestTopic.ProducerSettings(SilentServer);
        (config.StatisticsIntervalMs, config.MessageTimeoutMs) = (20, 1000);
        using var producer = new LastingProducer<Null, string>(() => new(config), Within, _ => { });
        producer.WithWatchdog(Watchdog, "producer");
        var deliveries = new List<Task>();
        using (var first = producer.Rent())
        {
            void Produce() =>
                deliveries.Add(first.Client.ProduceAsync(_topic.Name, new() { Value = "old" }, Cancellation));
            await CheckUntilStuckAsync("producer", Produce);
            Produce();
        }

        (config.BootstrapServers, config.MessageTimeoutMs) = (_topic.Servers, 60_000);
        var delivered = await producer.Client.ProduceAsync(_topic.Name, new() { Value = "new" }, Cancellation);

        Assert.Equal(1, delivered.Offset.Value);
        foreach (var delivery in deliveries)
            await Assert.ThrowsAnyAsync<KafkaException>(() => delivery.WaitAsync(Within, Cancellation));
        await CheckAsync(StallCounter.RecoveryChecks);
        Assert.Empty(Watchdog.Stuck);
    }

    [Fact]
    public async Task A_producer_makes_progress_when_records_are_acknowledged()
    {
        var (config, progress) = (TestTopic.ProducerSettings(), new ProducerProgress());
        (config.StatisticsIntervalMs, config.LingerMs) = (20, 200_000);
        using var producer = new ProducerBuilder<Null, string>(config)
            .SetStatisticsHandler((_, statistics) => progress.Update(statistics))
            .SetLogHandler((_, _) => { })
            .Build();
        producer.Produce(_topic.Name, new() { Value = "acknowledged" });
        producer.Flush(Cancellation);

        await Until.TrueAsync("lingering records wait after an acknowledged one", Within, () =>
        {
            producer.Produce(_topic.Name, new() { Value = "lingering" });
            return progress.GetWaits() is [{ Progress: > 0 }];
        });
    }

    [Fact]
    public async Task A_stuck_job_reader_continues_with_a_new_client()
    {
        var kafka = new KafkaOptions { BootstrapServers = SilentServer };
        using var reader = new KafkaJobRangeReader(kafka, [new JobReplayRange(_topic.Name, "id", 0, 0, 1)], Watchdog);
        kafka.BootstrapServers = _topic.Servers;
        var reading = reader.ReadAsync(Cancellation);

        await CheckUntilStuckAsync("request-replays");

        Assert.Equal("first"u8.ToArray(), (await reading.WaitAsync(Within, Cancellation))!.Value);
    }

    [Fact]
    public async Task A_failing_admin_client_is_replaced()
    {
        var admin = _services.GetRequiredService<SharedClient<IAdminClient>>();
        // Unlike a silent server, this fails each check without a timeout.
        using (var rental = admin.Rent())
            rental.Client.Dispose();

        await CheckUntilStuckAsync("admin");

        Assert.Equal(1, await admin.CountPartitionsAsync(_topic.Name));
    }

    [Fact]
    public async Task A_consumer_that_cannot_join_an_available_group_is_reported_by_doctor()
    {
        var progress = new GroupProgress(new ConsumerConfig { GroupId = _topic.Name }, _topic.Name);
        using var watch = Watchdog.Watch(
            "consumer",
            () => progress.GetPendingOperations(GroupState.Unknown, []),
            () => { }
        );

        await CheckUntilStuckAsync("consumer");

        Assert.Contains(
            "consumer could not join",
            Assert.Single(ProcessorFindings.Of(new() { StuckKafkaClients = Watchdog.Stuck })).What,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Open_transactions_and_unavailable_partitions_are_not_work_but_a_lower_end_is()
    {
        TestServers.NeedsRealKafka("transactions");
        var config = TestTopic.ProducerSettings();
        config.TransactionalId = _topic.Name;
        using var producer = new ProducerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
        producer.InitTransactions(Within);
        producer.BeginTransaction();
        await producer.ProduceAsync(_topic.Name, new() { Value = "open" }, Cancellation);
        void Watch(string name, int partition, long position) =>
            Watchdog.Watch(name, () => [ClientWait.ForRecords(new(_topic.Name, partition), position, 0)], () => { });
        Watch("before the transaction", 0, 1);
        Watch("at the end", 0, 2);
        Watch("unavailable", 1, 5);
        Watch("beyond the end", 0, 5);

        await CheckUntilStuckAsync("beyond the end");

        producer.AbortTransaction(Within);
    }

    [Fact]
    public async Task Checks_become_less_frequent_only_while_no_client_is_waiting()
    {
        var position = 1;
        using var watch = Watchdog.Watch(
            "consumer",
            () => [ClientWait.ForRecords(new(_topic.Name, 0), position, 0)],
            () => { }
        );

        await CheckAsync(ClientWatchdog.QuietChecks - 1);
        Assert.False(Watchdog.IsQuiet);
        await Until.TrueAsync("the watchdog is quiet", Within, async () =>
        {
            await CheckAsync(1);
            return Watchdog.IsQuiet;
        });

        position = 0;
        await CheckAsync(1);
        Assert.False(Watchdog.IsQuiet);
    }

    async Task CheckAsync(int times)
    {
        for (var i = 0; i < times; i++)
            await Watchdog.CheckAsync(Cancellation);
    }

    async Task CheckUntilStuckAsync(string client, Action? beforeCheck = null)
    {
        await Until.TrueAsync($"{client} is reported", Within, async () =>
        {
            beforeCheck?.Invoke();
            await CheckAsync(1);
            return Watchdog.Stuck.Count > 0;
        });
        Assert.Equal(client, Assert.Single(Watchdog.Stuck).Client);
    }
}
