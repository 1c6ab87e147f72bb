using System.Diagnostics;
using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Backlog;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>
/// Applies Ingest's back-pressure rules to a producer, so that it doesn't outrun events-postgres on a topic with a size
/// limit. Progress is read from the group's offsets in Kafka, which are never ahead of those in PostgreSQL.
/// </summary>
sealed class TopicThrottle : IDisposable
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250),
        Timeout = TimeSpan.FromSeconds(10),
        StallTimeout = TimeSpan.FromSeconds(60);

    readonly IConsumer<Ignore, Ignore> _consumer;
    readonly SharedClient<IAdminClient> _admin;
    readonly string _topic;
    TopicCapacity? _capacity;
    Dictionary<int, long> _committed = [];
    long _lastPollAt,
        _lastProgressAt = Stopwatch.GetTimestamp();

    TopicThrottle(string servers, string topic)
    {
        _consumer = OffsetQueries.CreateGroupReader(
            new ClientConfig { BootstrapServers = servers, LogConnectionClose = false }
        );
        _admin = new(new DependentAdminClientBuilder(_consumer.Handle).Build());
        _topic = topic;
    }

    /// <summary>Whether the topic has a size limit. If not, the producer can bypass the throttle.</summary>
    public bool IsBounded => _capacity is not null;

    public static async Task<TopicThrottle> OpenAsync(string servers, string topic)
    {
        var throttle = new TopicThrottle(servers, topic);
        if ((await RetentionLimits.ReadAsync(throttle._admin, topic)) is { Bytes: { } bytes } limit)
        {
            var partitions = throttle
                ._admin.Use(client => client.GetMetadata(topic, Timeout))
                .Topics.Single()
                .Partitions.Count;
            throttle._capacity = new TopicCapacity(topic, partitions, bytes, limit.InMemory, TimeProvider.System);
            await throttle.PollAsync();
        }
        return throttle;
    }

    /// <summary>Waits until the record's partition has capacity for it.</summary>
    /// <param name="valueBytes">The total size of the record's value and header values.</param>
    /// <exception cref="FailureException">The topic is full and the consumer has stalled.</exception>
    public async ValueTask<CapacityReservation> ReserveAsync(
        byte[] key,
        int valueBytes,
        CancellationToken cancellationToken
    )
    {
        if (_capacity is not { } capacity)
            return CapacityReservation.None;
        if (Stopwatch.GetElapsedTime(_lastPollAt) > PollInterval)
            await PollAsync();
        while (true)
        {
            var reservation = await capacity.ReserveAsync(key, valueBytes, Timeout, cancellationToken);
            if (reservation.IsGranted)
                return reservation;
            if (Stopwatch.GetElapsedTime(_lastProgressAt) > StallTimeout)
                throw new FailureException(
                    $"{_topic} is full, and events-postgres stored nothing for {StallTimeout.TotalSeconds:0} s. Check that the processors are running"
                );
            await Task.Delay(PollInterval, TimeProvider.System, cancellationToken);
            await PollAsync();
        }
    }

    public void RecordDelivery(CapacityReservation reservation, DeliveryReport<byte[], byte[]> report) =>
        _capacity?.Complete(reservation, report.Partition.Value, report.Offset.Value);

    async Task PollAsync()
    {
        var committed = OffsetQueries.GetCommittedOffsets(_consumer, _topic, _capacity!.Partitions);
        if (committed.Any(s => s.Value != _committed.GetValueOrDefault(s.Key)))
            _lastProgressAt = Stopwatch.GetTimestamp();
        _committed = committed;
        _capacity.Update(await OffsetQueries.GetOffsetRangesAsync(_admin, _topic, _capacity.Partitions), committed);
        _lastPollAt = Stopwatch.GetTimestamp();
    }

    public void Dispose()
    {
        _admin.Dispose();
        _consumer.Dispose();
    }
}
