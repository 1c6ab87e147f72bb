using Confluent.Kafka;
using Pipeline.Analysis.Replays;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Retries;

namespace Pipeline.Processors.AnalysisJobs.Adapters;

sealed class KafkaJobTopics(KafkaOptions kafka, ClientWatchdog watchdog, IHistoryStore histories) : IJobTopics
{
    public IEnumerable<string> Names => kafka.Requests.Select(t => t.Name);

    public async Task<IJobRangeReader> OpenAsync(
        IReadOnlyList<JobReplayRange> ranges,
        CancellationToken cancellationToken
    )
    {
        var historyByPartition = new Dictionary<TopicPartition, PartitionHistory>();
        foreach (var (topic, topicId, partition, _, _) in ranges)
            historyByPartition[new(topic, partition)] = await histories.OpenAsync(
                topic,
                topicId,
                partition,
                cancellationToken
            );
        return new KafkaJobRangeReader(kafka, ranges, watchdog) { Histories = historyByPartition };
    }

    public void HitFailpoint(byte[] value) => ReadFailpoint.Hit(value);
}

/// <summary>Reads the ranges of a replay with a consumer that assigns its own partitions and commits nothing.</summary>
sealed class KafkaJobRangeReader : IJobRangeReader
{
    const string Name = "request-replays";

    static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(100);

    readonly KafkaOptions _kafka;
    readonly Dictionary<TopicPartition, JobReplayRange> _positions;
    readonly Dictionary<TopicPartition, FetchProgress> _fetches;
    readonly IDisposable? _watchdogRegistration;
    IConsumer<byte[], byte[]> _consumer;
    int _unfinishedRanges;
    long _receivedCount;
    volatile bool _isWaiting,
        _isStuck;

    public KafkaJobRangeReader(
        KafkaOptions kafka,
        IReadOnlyList<JobReplayRange> ranges,
        ClientWatchdog? watchdog = null
    )
    {
        _kafka = kafka;
        _positions = ranges.ToDictionary(r => new TopicPartition(r.Topic, r.Partition));
        _fetches = _positions.Keys.ToDictionary(p => p, _ => new FetchProgress());
        _unfinishedRanges = ranges.Count(r => r.Next < r.End);
        _consumer = Connect();
        _watchdogRegistration = watchdog?.Watch(Name, GetPendingFetches, () => _isStuck = true);
    }

    /// <summary>The partitions' histories, which supply the generation for offset-based job ids.</summary>
    public Dictionary<TopicPartition, PartitionHistory> Histories { get; init; } = [];

    public IReadOnlyCollection<JobReplayRange> Positions => _positions.Values;

    public async Task<JobReplayRecord?> ReadAsync(CancellationToken cancellationToken)
    {
        while (_unfinishedRanges > 0)
        {
            var record = await Task.Run(() => Consume(cancellationToken), cancellationToken);
            var range = _positions[record.TopicPartition];
            // An open transaction causes an early EOF event. Keep reading until the range is complete.
            if (range.Next >= range.End || (record.IsPartitionEOF && record.Offset.Value < range.End))
                continue;
            var isPastEnd = record.Offset.Value >= range.End;
            var next = isPastEnd ? range.End : record.Offset.Value + 1;
            _positions[record.TopicPartition] = range with { Next = next };
            if (next == range.End)
            {
                _unfinishedRanges--;
                _fetches[record.TopicPartition].Stop();
                _consumer.Pause([record.TopicPartition]);
            }
            if (!isPastEnd)
                return Parse(record, range with { Next = record.Offset.Value });
        }
        return null;
    }

    public void Dispose()
    {
        _watchdogRegistration?.Dispose();
        _consumer.Close();
        _consumer.Dispose();
    }

    IConsumer<byte[], byte[]> Connect()
    {
        var consumer = StandaloneConsumer.Create(_kafka, Name);
        var unfinished = _positions.Where(p => p.Value.Next < p.Value.End).ToList();
        consumer.Assign(unfinished.Select(p => new TopicPartitionOffset(p.Key, p.Value.Next)));
        foreach (var (partition, range) in unfinished)
            _fetches[partition].Start(range.Next);
        return consumer;
    }

    ConsumeResult<byte[], byte[]> Consume(CancellationToken cancellationToken)
    {
        _isWaiting = true;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (_isStuck)
            {
                using var previous = _consumer;
                (_consumer, _isStuck) = (Connect(), false);
            }
            if (_consumer.Consume(PollTimeout) is not { } record)
                continue;
            _fetches[record.TopicPartition].Receive(record);
            _receivedCount++;
            _isWaiting = false;
            return record;
        }
    }

    /// <summary>
    /// Lists pending fetches for the watchdog. Jobs run one at a time, so any record counts as progress for all
    /// partitions.
    /// </summary>
    IEnumerable<ClientWait> GetPendingFetches() =>
        _isWaiting
            ? _fetches
                .Select(f => f.Value.GetPendingFetch(f.Key))
                .OfType<ClientWait>()
                .Select(w => w with { Progress = _receivedCount })
            : [];

    JobReplayRecord Parse(ConsumeResult<byte[], byte[]> record, JobReplayRange position)
    {
        var timestamp = RecordTime.FromUnixMs(record.Message.Timestamp.UnixTimestampMs);
        var topicId = Histories.GetValueOrDefault(record.TopicPartition)?.GetGenerationId(record.Offset)
            ?? position.TopicId;
        var partition = new ConsumerPartition(Roles.Analysis, position.Topic, topicId, position.Partition);
        var parsed =
            _kafka.Requests.FirstOrDefault(t => t.Name == position.Topic) is { } topic
            && JobRecord.TryGetTenant(topic, record.Message.Headers, out var tenant)
                ? JobRecord.Read(FailedRecord.FromKafka(record, partition, tenant, JobRecord.PendingCause, timestamp))
                : null;
        return new JobReplayRecord(position, timestamp, record.Message.Value, parsed?.Job, parsed?.Request);
    }
}
