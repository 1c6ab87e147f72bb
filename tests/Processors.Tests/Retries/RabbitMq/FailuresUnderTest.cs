using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Lifetime;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Retries.RabbitMq;

/// <summary>The retry and dead-letter services, with a database and queues for one test.</summary>
sealed class FailuresUnderTest : IAsyncDisposable
{
    static int _databaseCount;

    readonly List<IHostedService> _running = [];
    readonly List<IAsyncDisposable> _deadLetters = [];

    FailuresUnderTest(Rabbit rabbit, TestDatabase database)
    {
        (Rabbit, Database) = (rabbit, database);
        Pool = Source(database.Uri, pooling: true);
        Publisher = rabbit.Publisher();
        Retries = new RetryQueues(
            Publisher,
            new RetrySchedule(rabbit.Options.Delays, rabbit.Options.AttemptsMax),
            rabbit.Metrics
        );
        Work = new FailureWorkerSupervisor(
            rabbit.Metrics,
            new StopTokens(default, default),
            TimeProvider.System,
            NullLogger<FailureWorkerSupervisor>.Instance
        );
    }

    public Rabbit Rabbit { get; }
    public TestDatabase Database { get; }
    public NpgsqlDataSource Pool { get; }
    public RabbitMqPublisher Publisher { get; }
    public RetryQueues Retries { get; }
    public FailureWorkerSupervisor Work { get; }

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<FailuresUnderTest> StartAsync(params string[] consumers) =>
        await StartAsync(await Rabbit.StartAsync(consumers));

    public static async Task<FailuresUnderTest> StartAsync(Rabbit rabbit)
    {
        var database = await TestDatabase.CreateAsync(
            $"failures_{Environment.ProcessId}_{Interlocked.Increment(ref _databaseCount)}"
        );
        var failures = new FailuresUnderTest(rabbit, database);
        await new Migrations(failures.Pool).ApplyAsync(Cancellation);
        await failures.Rabbit.DeclareAsync();
        return failures;
    }

    public IMeterFactory Meters { get; } =
        new ServiceCollection().AddMetrics().BuildServiceProvider().GetRequiredService<IMeterFactory>();

    public Task<IHostedService> StartReceiverAsync(string? postgres = null) =>
        StartAsync(
            new DeadLetterReceiver(
                new DeadLetterStore(
                    new DeadLetterWriter(postgres is null ? Pool : Source(postgres, pooling: true, timeoutSeconds: 3)),
                    TestBreaker.New(Dependencies.Postgres),
                    SchemaReady.Completed,
                    Rabbit.Metrics,
                    new ProcessorMetrics(Meters, TimeProvider.System)
                ),
                Receiver(),
                Work,
                [],
                NullLogger<DeadLetterReceiver>.Instance
            )
        );

    public async Task<IHostedService> StartOutboxAsync(RabbitMqPublisher? publisher = null)
    {
        var deadLetters = new UnpublishedDeadLetters(
            new WorkSessions(Source(Database.Uri, pooling: false), SchemaReady.Completed)
        );
        _deadLetters.Add(deadLetters);
        var poller = new WorkPoller(
            Source(Database.Uri, pooling: false),
            TimeProvider.System,
            NullLogger<WorkPoller>.Instance
        );
        await StartAsync(poller);
        return await StartAsync(
            new DeadLetterOutbox(
                deadLetters,
                publisher ?? Publisher,
                new RabbitMqOptions { OutboxInterval = TimeSpan.FromMilliseconds(50) },
                Work,
                poller,
                TimeProvider.System,
                NullLogger<DeadLetterOutbox>.Instance
            )
        );
    }

    /// <param name="relayUri">The URI of a relay to receive through, or null to connect directly.</param>
    public Task<IHostedService> StartRetriesAsync(
        string consumer,
        Func<FailedRecord, CancellationToken, Task> handle,
        string? relayUri = null,
        TimeProvider? clock = null
    ) =>
        StartAsync(
            new RetryReceiver(
                new ConsumerRetryHandlers(consumer, handle),
                Retries,
                Receiver(relayUri),
                new RecordMessageHandler(Retries, Work, NullLogger<RecordMessageHandler>.Instance),
                clock ?? TimeProvider.System
            )
        );

    RabbitMqReceiver Receiver(string? relayUri = null)
    {
        var connector = relayUri is null
            ? Rabbit.Connector
            : new RabbitMqConnector(
                new RabbitMqOptions
                {
                    Uri = relayUri,
                    Prefix = Rabbit.Options.Prefix,
                    RetryDelays = Rabbit.Options.RetryDelays,
                },
                TimeProvider.System
            );
        return new RabbitMqReceiver(connector, Rabbit.Topology, Publisher, Work, NullLoggerFactory.Instance);
    }

    public async Task StopAsync(IHostedService service)
    {
        _running.Remove(service);
        await service.StopAsync(CancellationToken.None);
    }

    public Task<long> CountAsync(string from) => Database.ValueAsync<long>($"SELECT count(*) FROM {from}");

    public Task DeadLettersAsync(long count, string from = "control.dead_letters") =>
        Until.TrueAsync($"{from} holds {count}", TimeSpan.FromSeconds(60), () => CountAsync(from), n => n == count);

    /// <summary>Unpublished dead letters of events-postgres, as its consumer writes them.</summary>
    public Task WriteDeadLettersAsync(
        int count,
        string topicId = "log-a",
        string table = "rev_1.dead_letters",
        int valueBytes = 10,
        int from = 0
    ) =>
        Database.RowsAsync(
            $"""
            INSERT INTO {table} (consumer, topic_id, partition, "offset", topic, tenant, stage, kind, reason, message, fingerprint, key, value, header_names, header_values, logged_at, failed_first, failed_last)
            SELECT 'events-postgres', $1, i % 3, i, 'efficiency.events', 'default', 'processing', 'invalid', 'malformed_json', 'why', 'malformed_json', NULL,
                decode(repeat('ff', {valueBytes}), 'hex'), ARRAY['ingest', 'other'], ARRAY['\x01'::bytea, NULL], now(), now(), now()
            FROM generate_series({from}, {from + count - 1}) i ORDER BY random()
            """,
            _ => 0,
            topicId
        );

    /// <param name="timeoutSeconds">Tests that make PostgreSQL hang use a shorter timeout.</param>
    static NpgsqlDataSource Source(string uri, bool pooling, int timeoutSeconds = 30)
    {
        var settings = new PostgresOptions
        {
            ConnectionString = uri,
            CommandTimeout = TimeSpan.FromSeconds(timeoutSeconds),
            ConnectTimeout = TimeSpan.FromSeconds(timeoutSeconds),
        }.Build("pipeline-under-test");
        settings.Pooling = pooling;
        return NpgsqlDataSource.Create(settings);
    }

    async Task<IHostedService> StartAsync(IHostedService service)
    {
        await service.StartAsync(Cancellation);
        _running.Add(service);
        return service;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var service in _running)
            await service.StopAsync(CancellationToken.None);
        foreach (var deadLetterSource in _deadLetters)
            await deadLetterSource.DisposeAsync();
        await Rabbit.DisposeAsync();
        await Pool.DisposeAsync();
        await Database.DisposeAsync();
    }
}
