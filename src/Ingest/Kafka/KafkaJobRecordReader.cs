using Confluent.Kafka;
using Pipeline.Analysis.Jobs.Requests;
using Pipeline.Hosting.Kafka;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Ingest.Kafka;

/// <summary>Reads the Kafka record of an analysis job, using a short-lived consumer.</summary>
sealed class KafkaJobRecordReader(KafkaOptions options) : IJobRecordReader, IDisposable
{
    /// <summary>Limits concurrent reads, because each consumer has its own threads and connections.</summary>
    const int MaxConsumers = 4;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    readonly SemaphoreSlim _consumerPermits = new(MaxConsumers);

    public async Task<byte[]?> ReadAsync(JobPosition position, CancellationToken cancellationToken)
    {
        if (!await _consumerPermits.WaitAsync(Timeout, cancellationToken))
            throw new TopicUnavailableException("too many requests are being read at once");
        try
        {
            return await DedicatedThread.RunAsync(() => Read(position));
        }
        catch (KafkaException e) when (e.Error.Code == ErrorCode.Local_AutoOffsetReset)
        {
            return null;
        }
        catch (KafkaException e)
        {
            throw new TopicUnavailableException(e.Message, e);
        }
        finally
        {
            _consumerPermits.Release();
        }
    }

    byte[]? Read(JobPosition position)
    {
        var config = ReaderConfig.Create(options, AutoOffsetReset.Error);
        config.QueuedMinMessages = 1;
        using var consumer = new ConsumerBuilder<Ignore, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(new TopicPartitionOffset(position.Topic, position.Partition, position.Offset));
        var record = consumer.Consume(Timeout)
            ?? throw new TopicUnavailableException("Kafka didn't respond in time, or the topic no longer exists");
        return record.IsPartitionEOF || record.Offset.Value != position.Offset ? null : record.Message.Value ?? [];
    }

    public void Dispose() => _consumerPermits.Dispose();
}
