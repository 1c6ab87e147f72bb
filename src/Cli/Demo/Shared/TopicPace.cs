using System.Diagnostics;
using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Backlog;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>
/// Applies Ingest's back-pressure rules to a producer, so that it doesn't outrun events-postgres on a topic with a size
/// limit. Progress is read from the group's offsets in Kafka, which are never ahead of those in PostgreSQL.
/// </summary>
sealed class TopicPace : IDisposable
{
    static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250),
        Timeout = TimeSpan.FromSeconds(10),
        Patience = TimeSpan.FromSeconds(60);

    readonly IConsumer<Ignore, Ignore> _group;
    readonly SharedClient<IAdminClient> _admin;
    readonly string _topic;
    TopicRoom? _room;
    Dictionary<int, long> _stored = [];
    long _lookedAt,
        _progressAt = Stopwatch.GetTimestamp();

    TopicPace(string servers, string topic)
    {
        _group = TopicQuestions.GroupReader(
            new ClientConfig { BootstrapServers = servers, LogConnectionClose = false }
        );
        _admin = new(new DependentAdminClientBuilder(_group.Handle).Build());
        _topic = topic;
    }

    /// <summary>Whether the topic has a size limit. If not, the producer can bypass the throttle.</summary>
    public bool IsBounded => _room is not null;

    public static async Task<TopicPace> OpenAsync(string servers, string topic)
    {
        var pace = new TopicPace(servers, topic);
        if ((await LogBound.ReadAsync(pace._admin, topic)) is { Bytes: { } bytes } bound)
        {
            var partitions = pace
                ._admin.Use(client => client.GetMetadata(topic, Timeout))
                .Topics.Single()
                .Partitions.Count;
            pace._room = new TopicRoom(topic, partitions, bytes, bound.InMemory, TimeProvider.System);
            await pace.LookAsync();
        }
        return pace;
    }

    /// <summary>Waits until the record's partition has capacity for it.</summary>
    /// <param name="valueBytes">The total size of the record's value and header values.</param>
    /// <exception cref="FailureException">The topic is full and the consumer has stalled.</exception>
    public async ValueTask<RoomTicket> TakeAsync(byte[] key, int valueBytes, CancellationToken stop)
    {
        if (_room is not { } room)
            return RoomTicket.None;
        if (Stopwatch.GetElapsedTime(_lookedAt) > LookEvery)
            await LookAsync();
        while (true)
        {
            var ticket = await room.TakeAsync(key, valueBytes, Timeout, stop);
            if (ticket.IsTaken)
                return ticket;
            if (Stopwatch.GetElapsedTime(_progressAt) > Patience)
                throw new FailureException(
                    $"{_topic} is full, and events-postgres stored nothing for {Patience.TotalSeconds:0} s. Check that the processors are running"
                );
            await Task.Delay(LookEvery, TimeProvider.System, stop);
            await LookAsync();
        }
    }

    public void Settle(RoomTicket ticket, DeliveryReport<byte[], byte[]> report) =>
        _room?.Settle(ticket, report.Partition.Value, report.Offset.Value);

    async Task LookAsync()
    {
        var stored = TopicQuestions.Committed(_group, _topic, _room!.Partitions);
        if (stored.Any(s => s.Value != _stored.GetValueOrDefault(s.Key)))
            _progressAt = Stopwatch.GetTimestamp();
        _stored = stored;
        _room.Look(await TopicQuestions.HeldAsync(_admin, _topic, _room.Partitions), stored);
        _lookedAt = Stopwatch.GetTimestamp();
    }

    public void Dispose()
    {
        _admin.Dispose();
        _group.Dispose();
    }
}
