using Confluent.Kafka;
using Pipeline.Analysis;
using Pipeline.Analysis.Python;
using Pipeline.Contracts.Analysis;
using Pipeline.Hosting;
using Pipeline.Processors.AnalysisJobs.Fallback;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>
/// Runs the jobs of <c>analysis.requests</c>. Offsets are stored in Kafka, and advance after every outcome is recorded.
/// </summary>
sealed class RequestsProcessor(
    KafkaOptions kafka,
    AnalysisSettings settings,
    PythonEngine python,
    IJobFallback fallback,
    [FromKeyedServices(Roles.Analysis)] CommittedPlace offsets,
    IServiceProvider services
) : IProcessor
{
    public string Name => Roles.Analysis;

    public IReadOnlyList<string> TopicNames { get; } = [.. kafka.Requests.Select(t => t.Name)];

    /// <summary>
    /// Zero, because a client is waiting for each job. Under load, the records that arrive during one batch form the
    /// next.
    /// </summary>
    public TimeSpan? Linger => TimeSpan.Zero;

    public int? ConcurrentBatchesMax => settings.ConcurrentBatchesMax;

    /// <summary>
    /// Waits for the queues to be declared. Without RabbitMQ, waits for Python instead, so that Python jobs aren't
    /// abandoned during startup.
    /// </summary>
    public Task ReadyAsync(CancellationToken stop) => fallback.ReadyAsync(python, stop);

    public IPartitionProcessor Open(TopicPartition partition, IRecordSource source) =>
        ActivatorUtilities.CreateInstance<RequestsPartition>(
            services,
            partition,
            kafka.Requests.First(t => t.Name == partition.Topic),
            source
        );

    public Task KeepPlaceAsync(TopicPartition partition, long nextOffset, CancellationToken stop) =>
        offsets.KeepAsync(partition, nextOffset, stop);
}

sealed class RequestsPartition(
    TopicPartition partition,
    TopicOptions topic,
    IRecordSource source,
    [FromKeyedServices(Roles.Analysis)] CommittedPlace offsets,
    NewPartitionVerifier newVerifier,
    JobBatchHandler handler,
    RecordReading reading,
    JobMetrics metrics,
    StopTokens stopping,
    TimeProvider clock
) : IPartitionProcessor
{
    /// <summary>
    /// The number of jobs that share database round trips. More would delay the first results and hold more of them in
    /// memory.
    /// </summary>
    const int BatchSize = 64;

    ConsumerPartition? _partition;

    public PartitionCounts Counts { get; private set; } = PartitionCounts.None;

    public PartitionVerifier Verifier { get; } = newVerifier(partition, BeyondHead.MoveHead);

    public async Task<long> AcquireAsync(CancellationToken stop)
    {
        var found = await offsets.FindAsync(partition, source, Verifier, stop);
        Counts += new PartitionCounts(LostOffsets: found.Lost);
        _partition = new ConsumerPartition(Roles.Analysis, partition.Topic, found.TopicId, partition.Partition.Value);
        return found.Offset;
    }

    public async Task<long> ProcessAsync(RecordBatch batch, CancellationToken stop)
    {
        await Verifier.VerifyAsync(batch, stop);
        for (var from = 0; from < batch.Records.Count; from += BatchSize)
        {
            // A shutdown waits only for the current jobs. The partition's next owner reads the rest.
            if (from > 0 && stopping.Refusing.IsCancellationRequested)
                return batch.Records[from].Offset.Value;
            var records = Enumerable
                .Range(from, Math.Min(BatchSize, batch.Records.Count - from))
                .Select(i => batch.Records[i])
                .ToList();
            using var trace = MessageTraces.Process(_partition!.Traced(records.Count), records.TracesOf());
            var requests = await reading.TogetherAsync(_partition!.ToString(), () => records.ConvertAll(Read), stop);
            if (await handler.ExecuteAsync(requests, Count, stop) is { } resumeAt)
                return resumeAt;
        }
        return batch.Next;
    }

    JobRecord Read(ConsumeResult<byte[], byte[]> record)
    {
        var isReadable = JobRecord.TryGetTenant(topic, record.Message.Headers, out var tenant);
        var read = JobRecord.Read(
            (
                FailedRecord.Of(record, _partition!, tenant, JobRecord.Pending, clock.GetUtcNow()) with
                {
                    Attempt = 0,
                }
            ).GoingOn()
        );
        return isReadable
            ? read
            : read with
            {
                Request = null,
                Fault = new AnalysisFault(AnalysisFaultCode.InvalidRequest, "The record's ingest header is not valid."),
            };
    }

    void Count(string outcome)
    {
        metrics.RequestRead(outcome);
        if (outcome is "invalid" or "conflict" or "too_late" or "no_queue")
            Counts += new PartitionCounts(DeadLetters: 1);
        else if (outcome is "ended_before" or "failed_before" or "set_aside_before")
            Counts += new PartitionCounts(Duplicates: 1);
        else if (outcome is "job" or "set_aside")
            Counts += new PartitionCounts(HandedOver: 1);
    }
}
