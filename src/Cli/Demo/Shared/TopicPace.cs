using System.Diagnostics;
using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Backlog;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>
/// Keeps a producer to the topic from outrunning events-postgres where the log is bounded by size, by the rules of
/// Ingest. How far it is
/// stored says the group's offset in Kafka, which is committed after PostgreSQL's and never ahead of it.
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

    /// <summary>
    /// Whether there is anything to keep to. Without a bound no event waits and no report need come here.
    /// </summary>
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

    /// <summary>Waits until the log has room for a record.</summary>
    /// <param name="valueBytes">Of its value and its headers' values.</param>
    /// <exception cref="FailureException">Nothing is stored any more.</exception>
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
